package cluster

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/server"
)

func newSnapshotInspect(t *cli.Tool) *cobra.Command {
	var secretFile string
	c := t.Command(cli.Spec{
		Name:  "inspect",
		Args:  []cli.Arg{cli.PathArg("FILE")},
		Short: "Verify a snapshot and show its content, without a server",
		Example: `  rollcall snapshot inspect monday.snap
  rollcall snapshot inspect monday.snap --secret-file secret`,
		Offline: true,
		Run: func(c *cobra.Command, args []string) error {
			secrets, err := secretOfBackup(c, secretFile)
			if err != nil {
				return err
			}
			_, b, err := readSnapshot(c, args[0], secrets)
			if err != nil {
				return err
			}
			return t.Print(c.OutOrStdout(), backupOf(args[0], b), func(w io.Writer) {
				backupTable(w, args[0], b, secrets != nil)
				if secrets != nil {
					cli.Printf(w, "verified\t%s decrypts the whole snapshot\n", secretFile)
				}
			})
		},
	})
	cli.StringFlag(c.Flags(), input.Path, &secretFile, "secret-file", "", "fail unless the secrets in this file open the whole snapshot")
	return c
}

// secretOfBackup returns the content of the file of --secret-file; nil without the flag.
func secretOfBackup(c *cobra.Command, path string) ([]byte, error) {
	if !c.Flags().Changed("secret-file") {
		return nil, nil
	}
	content, _, err := readSecretFile(path)
	return content, err
}

// readSnapshot reads and describes a backup, and tries the content of a secret file unless that is
// nil. It reads the file once, so that may be a pipe; - is standard input.
func readSnapshot(c *cobra.Command, path string, secrets []byte) (content []byte, b api.Backup, err error) {
	if path == "-" {
		content, err = io.ReadAll(c.InOrStdin())
	} else {
		content, err = os.ReadFile(path)
	}
	if err != nil {
		return nil, b, err
	}
	if secrets == nil {
		b, err = server.InspectBackup(bytes.NewReader(content))
	} else {
		b, err = server.VerifyBackup(bytes.NewReader(content), secrets)
	}
	if err != nil {
		return nil, b, fmt.Errorf("%s: %w", path, err)
	}
	return content, b, nil
}
