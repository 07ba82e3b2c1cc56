package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"rollcall/client"
)

// newImport returns the command that copies the accounts of a Nacos server.
func newImport(t *tool) *cobra.Command {
	var admin, file string
	c := t.act("import NACOS", "Copy users, roles and permissions from a Nacos server", `Copy users, roles and permissions from a running Nacos server, given as host:port or URL. Users keep
their passwords. What exists here already stays as it is.`,
		cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, args []string) (string, error) {
			password, err := readPassword(c, file, "password of "+admin+" at "+args[0]+": ")
			if err != nil {
				return "", err
			}
			nacos, err := client.NewAdmin(args[0], "", versionText())
			if err != nil {
				return "", err
			}
			token, _, err := nacos.Login(c.Context(), admin, password)
			if err != nil {
				return "", err
			}
			from, err := nacos.WithToken(token).Nacos(c.Context())
			if err != nil {
				return "", err
			}
			for _, p := range from.Permissions {
				if err := cl.AddRule(c.Context(), p.Role, p.Rule); err != nil {
					c.PrintErrf("not copied: %s %s for %s: %v\n", p.Action, p.Resource, p.Role, err)
				}
			}
			copied := 0
			for _, u := range from.Users {
				var roles []string
				for _, r := range from.Roles {
					if r.User == u.Name {
						roles = append(roles, r.Name)
					}
				}
				if err := cl.AddUser(c.Context(), u.Name, "", u.Hash, roles, true); err != nil {
					c.PrintErrf("not copied: %s: %v\n", u.Name, err)
					continue
				}
				copied++
			}
			return fmt.Sprintf("copied %d of %d users", copied, len(from.Users)), nil
		})
	c.Flags().StringVar(&admin, "username", "nacos", "administrator of the Nacos server")
	passwordFlag(c, &file)
	return c
}
