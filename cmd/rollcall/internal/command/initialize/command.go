package initialize

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/profile"
)

// Command returns the command init.
func Command(env *cli.Env) *cobra.Command {
	var name, tls string
	c := cli.Plain(cli.Spec{
		Name:  "init",
		Args:  []cli.Arg{cli.Arg{Name: "HOST"}.Repeated()},
		Short: "Write the files for a new cluster, and print the commands that start it",
		Long: `Write the files for a new cluster with TLS and daily backups into a new directory, save a context, and
print the commands that start the cluster. The directory has the settings and the secret of the nodes,
a script that installs them, the administrator's password, and a Prometheus job.

Name three or five machines that have the deb or the rpm, by DNS name or IP address. The command
itself connects to none of them, and overwrites nothing.

The nodes refuse plain text by default. Most applications that were written for Nacos use plain text:
for them, add --tls optional. Their passwords and configurations then cross the network unencrypted.`,
		Example: `  rollcall init n1 n2 n3
  rollcall init --tls optional n1 n2 n3
  rollcall init --cluster staging 10.0.0.1 10.0.0.2 10.0.0.3`,
		Run: func(c *cobra.Command, hosts []string) error {
			p, err := newPlan(name, tls, hosts)
			if err != nil {
				return cli.Usage(err)
			}
			current, err := create(p, env.Profiles)
			if err != nil {
				return err
			}
			if err := render(c.OutOrStdout(), "next.txt", p); err != nil {
				return err
			}
			if !current {
				c.Printf("\nOther commands call this cluster only after `rollcall context use %s`.\n", p.Name)
			}
			return nil
		},
	})
	cli.StringFlag(c.Flags(), input.Text, &name, "cluster", "production",
		"name of the cluster, its directory and its context")
	cli.StringFlag(c.Flags(), input.Word, &tls, "tls", "require", "require: clients must use TLS; optional: they may also use plain text")
	cli.CompleteFlag(c, "tls", cli.Words("require", "optional"))
	return c
}

// create writes the directory and saves the context, or does neither. It reports whether the context is the current one.
func create(p plan, profiles profile.Store) (current bool, err error) {
	dir, err := filepath.Abs(p.Name)
	if err != nil {
		return false, err
	}
	all, err := profiles.Contexts()
	if err != nil {
		return false, err
	}
	if _, err := os.Lstat(dir); err == nil {
		return false, fmt.Errorf("%s exists, and nothing was written: for another cluster, choose another name with --cluster", dir)
	}
	if _, exists := all.Contexts[p.Name]; exists {
		return false, fmt.Errorf("the context %s exists, and nothing was written: choose another name with --cluster, "+
			"or run `rollcall context remove %[1]s`", p.Name)
	}
	if err := writeDirectory(dir, p); err != nil {
		return false, err
	}
	if len(all.Contexts) == 0 {
		all.Current = p.Name
	}
	servers := cli.NamesOf(p.HTTP(), func(address string) string { return "https://" + address })
	all.Contexts[p.Name] = profile.Context{Server: strings.Join(servers, ","), CA: filepath.Join(dir, "ca.pem")}
	if err := profiles.SaveContexts(all); err != nil {
		return false, errors.Join(fmt.Errorf("the context cannot be saved, so nothing was written: %w", err), os.RemoveAll(dir))
	}
	return all.Current == p.Name, nil
}
