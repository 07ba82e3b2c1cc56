package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/consistency/peernet"
	"rollcall/internal/text/textfile"
)

// Secret returns the command secret.
func Secret(*cli.Env) *cobra.Command {
	return cli.Plain(cli.Spec{
		Name:     "secret",
		Short:    "Make and identify the secret that the nodes of a cluster share",
		Commands: []*cobra.Command{newSecretNew(), newSecretFingerprint()},
	})
}

func newSecretNew() *cobra.Command {
	var file string
	c := cli.Plain(cli.Spec{
		Name:  "new",
		Short: "Print a new secret",
		Long: `Print a new secret, or write it to a file. Copy the file to each node of the cluster, and
start the nodes with --secret-file. Anybody with the secret can read and change all data.`,
		Example: `  rollcall secret new --file secret
  rollcall secret new >> secret`,
		Run: func(c *cobra.Command, _ []string) error {
			if file == "" {
				c.Println(peernet.NewSecret())
				return nil
			}
			f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if errors.Is(err, fs.ErrExist) {
				if _, _, err := readSecretFile(file); err != nil {
					return fmt.Errorf("%w. The file exists and stays as it is: move it away to make a new secret", err)
				}
				c.Printf("%s exists and stays as it is\n", file)
				return nil
			}
			if err != nil {
				return cli.NotCreated(file, err)
			}
			_, err = fmt.Fprintln(f, peernet.NewSecret())
			return errors.Join(err, f.Sync(), f.Close())
		},
	})
	cli.StringFlag(c.Flags(), input.Path, &file, "file", "", "write the secret to this file, unless it exists")
	return c
}

func newSecretFingerprint() *cobra.Command {
	return cli.Plain(cli.Spec{
		Name:  "fingerprint",
		Args:  []cli.Arg{cli.PathArg("FILE")},
		Short: "Print the fingerprint of each secret in a file",
		Reads: true,
		Long: `Print the fingerprint of each secret in a file. Snapshots and nodes name secrets by their
fingerprints, which reveal nothing about them.`,
		Example: `  rollcall secret fingerprint secret
  rollcall secret fingerprint /etc/rollcall/secret`,
		Run: func(c *cobra.Command, args []string) error {
			_, secrets, err := readSecretFile(args[0])
			for _, s := range secrets {
				c.Println(s.Fingerprint())
			}
			return err
		},
	})
}

// readSecretFile returns the content of a secret file, and its secrets.
func readSecretFile(path string) ([]byte, []peernet.Secret, error) {
	if _, err := peernet.ParseSecrets([]byte(path)); err == nil && strings.HasSuffix(path, "=") {
		return nil, nil, errors.New("secret file: give the name of a file, not the secret itself")
	}
	text, err := textfile.ASCII(path)
	if err != nil {
		return nil, nil, fmt.Errorf("secret file: %w", err)
	}
	content := []byte(text)
	secrets, err := peernet.ParseSecrets(content)
	if err != nil {
		return nil, nil, fmt.Errorf("secret file %s: %w", path, err)
	}
	return content, secrets, nil
}
