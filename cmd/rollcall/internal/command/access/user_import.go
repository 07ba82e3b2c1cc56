package access

import (
	"fmt"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/move/migrate"
	"rollcall/cmd/rollcall/internal/move/nacosimport"
	"rollcall/internal/admin"
)

// newUserImport returns the command that copies the accounts of a Nacos server.
func newUserImport(t *cli.Tool) *cobra.Command {
	var source nacosimport.Source
	c := t.Command(cli.Spec{
		Name:  "import",
		Args:  []cli.Arg{{Name: "NACOS"}},
		Short: "Copy users, roles and permissions from a Nacos server",
		Long: `Copy users, roles and permissions from a running Nacos server, given as host:port or URL. Files are
not read. What exists here already stays as it is, and nobody gains a permission: a role whose name has
another meaning here gets the prefix nacos-.

Users keep their passwords, except the default Nacos password. Users of LDAP, whose names begin with
LDAP_, are not copied: the command prints the bindings that replace them.

The command lists what it leaves out, and then exits with 1.`,
		Example: `  rollcall user import nacos1:8848 --username nacos
  rollcall user import nacos1:8848 --username nacos --password-file password`,
		ReadsNacos: true,
		Call: func(c *cobra.Command, cl *admin.Client, args []string) error {
			nacos, err := source.Open(t, c, args[0])
			if err != nil {
				return err
			}
			accounts, err := nacos.Nacos(c.Context())
			if err != nil {
				return source.Explain(err, "is an administrator")
			}
			if len(accounts.Users) == 0 {
				return fmt.Errorf("%s has no users", args[0])
			}
			result, err := migrate.ImportUsers(c.Context(), accounts, cl, func(format string, args ...any) { nacosimport.Note(c, format, args...) })
			if err != nil {
				return err
			}
			if err := t.Print(c.OutOrStdout(), result, result.Write); err != nil || result.LeftOut == 0 {
				return err
			}
			return fmt.Errorf("the import is incomplete (users, passwords and rules left out: %d): see the lines above", result.LeftOut)
		},
	})
	c.Flags().StringVar(&source.User, "username", "nacos", "administrator of the Nacos server")
	cli.PasswordFlag(c, &source.PasswordFile)
	return c
}
