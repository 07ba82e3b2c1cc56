package appconfig

import (
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/config/bundle"
	"rollcall/internal/config/passwords"
)

// showSecretsFlag adds the flag that turns the masks off.
func showSecretsFlag(c *cobra.Command, value *bool) {
	c.Flags().BoolVar(value, "show-secrets", false, "do not mask the values that look like passwords")
}

// writeServerDiff is [writeDiff] for a diff that the server has made.
func writeServerDiff(w io.Writer, terminal bool, name string, diff *api.ConfigDiff) {
	writeDiff(w, terminal, name, diff.Attributes, diff.Content)
	if diff.Secret {
		writeSecretChange(w, name)
	}
}

func writeSecretChange(w io.Writer, name string) {
	cli.Printf(w, "%s: the content differs, and is not shown because it is secret\n", name)
}

// pathsWithPasswords returns the files that seem to have a password.
func pathsWithPasswords(files []bundle.File) (paths []string, err error) {
	for _, f := range files {
		content, err := f.Content()
		if err != nil {
			return nil, err
		}
		if *f.DataKey == "" && passwords.In(content) {
			paths = append(paths, f.Path)
		}
	}
	return paths, nil
}

// warnOfPasswords says how to keep passwords out of a repository.
func warnOfPasswords(c *cobra.Command, target string, paths []string) {
	if len(paths) == 0 {
		return
	}
	w := c.ErrOrStderr()
	cli.Printf(w, "warning: these files in %s seem to have passwords:\n", target)
	for _, path := range paths {
		cli.Printf(w, "  %s\n", filepath.FromSlash(path))
	}
	cli.Printf(w, "Before you commit them, move each password into a secret configuration, which no export has:\n"+
		"  rollcall appconfig set secrets.yaml FILE --secret\n"+
		"Let the application load that too, and refer to its keys, such as ${db.password}. Then export again.\n")
}
