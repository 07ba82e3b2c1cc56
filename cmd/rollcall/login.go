package main

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"rollcall/client"
	"rollcall/internal/address"
	"rollcall/internal/textfile"
)

// readPassword reads a password from a file, from standard input if the file is -, or without a file from
// the terminal. It is never empty.
func readPassword(c *cobra.Command, file, prompt string) (string, error) {
	terminal := c.InOrStdin() == os.Stdin && term.IsTerminal(int(os.Stdin.Fd()))
	switch {
	case file != "" && file != "-":
		return textfile.Line(file)
	case file == "-" && !terminal:
		return textfile.LineFrom("standard input", c.InOrStdin())
	case !terminal:
		return "", usagef("this is no terminal to ask for the password: name a file with --password-file, or - for standard input")
	}
	c.PrintErr(prompt)
	b, err := term.ReadPassword(int(os.Stdin.Fd()))
	c.PrintErrln()
	if err == nil && len(b) == 0 {
		err = errors.New("the password is empty")
	}
	return string(b), err
}

// readNewPassword is readPassword with a warning about blanks at the ends, which an editor does not show.
func readNewPassword(c *cobra.Command, file string) (string, error) {
	password, err := readPassword(c, file, "new password: ")
	if err == nil && password != strings.TrimSpace(password) {
		c.PrintErrln("warning: the password begins or ends with a blank, which every login must have too; if that is not meant, set it again with `rollcall user password`")
	}
	return password, err
}

func passwordFlag(c *cobra.Command, into *string) {
	c.Flags().StringVar(into, "password-file", "", "file with the password as its only line; -: standard input; empty: ask")
}

func newLogin() *cobra.Command {
	t := new(tool)
	var file string
	c := &cobra.Command{
		Use:   "login USER",
		Short: "Log in to the cluster for the next commands",
		Long: `Log in at the server given by --server. The following commands use the login at every node of
its cluster until it ends, by default after five hours. An address of a proxy or a mapped port
needs a login of its own. On the machine of the server, commands that can read its data folder
need no login. The variable ROLLCALL_TOKEN, if set, is used instead of both.
A login at the servers of a context belongs to that context.`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.anonymous()
			if err != nil {
				return err
			}
			password, err := readPassword(c, file, "password: ")
			if err != nil {
				return err
			}
			token, ttl, err := cl.Login(c.Context(), args[0], password)
			if err != nil {
				return err
			}
			id, err := cl.WithToken(token).Identify(c.Context())
			if err != nil {
				return err
			}
			at, _ := address.Parse(t.server) // anonymous has checked it
			l, all := login{token, time.Now(), time.Now().Add(time.Duration(ttl) * time.Second), id.Cluster}, savedLogins()
			maps.DeleteFunc(all, func(key string, _ login) bool {
				context, madeAt := splitLoginKey(key)
				return context == t.loginContext() && sameServer(madeAt, at)
			})
			all[loginKey(t.loginContext(), t.server)] = l
			if err := saveLogins(all); err != nil {
				return err
			}
			printf(c.OutOrStdout(), "logged in at %s until %s\n", t.server, l.Ends.Format(time.DateTime))
			if os.Getenv("ROLLCALL_TOKEN") != "" {
				c.PrintErrln("warning: commands use ROLLCALL_TOKEN instead of this login until you unset it")
			}
			return nil
		},
	}
	t.flags(c)
	passwordFlag(c, &file)
	return c
}

func newLogout() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "logout",
		Short: "Forget the saved login for the cluster",
		Long:  `Forget the saved login for the cluster of --server. "rollcall user logout" ends all logins of a user.`,
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if err := t.check(); err != nil {
				return err
			}
			var id client.Identity
			cl, unreachable := t.anonymous()
			if unreachable == nil {
				id, unreachable = cl.Identify(c.Context())
			}
			all := savedLogins()
			before := len(all)
			maps.DeleteFunc(all, func(key string, l login) bool {
				context, madeAt := splitLoginKey(key)
				if t.profile != nil && context != "" {
					return context == t.context
				}
				return namesServer(t.servers, madeAt) || len(l.Cluster) > 0 && bytes.Equal(l.Cluster, id.Cluster)
			})
			if len(all) == before {
				return errors.Join(fmt.Errorf("no login is saved for %s", t.server), unreachable)
			}
			if err := saveLogins(all); err != nil {
				return err
			}
			c.Println("logged out")
			return nil
		},
	}
	t.flags(c)
	return c
}
