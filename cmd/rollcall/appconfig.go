package main

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/naming"
)

func newAppConfig() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "appconfig",
		Short: "Read and write the configurations of applications",
		Long: `Read and write the configurations that applications keep in the server. (rollcall config shows the
settings of the server itself.)

  rollcall appconfig set shop.yaml ./shop.yaml
  rollcall appconfig get shop.yaml
  rollcall appconfig history shop.yaml`,
	}
	t.flags(c)
	// one returns a subcommand for the configuration that its first argument names.
	one := func(use, short string, args cobra.PositionalArgs, run func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, args []string) error) *cobra.Command {
		return &cobra.Command{Use: use, Short: short, Args: args, RunE: func(c *cobra.Command, args []string) error {
			cl, err := t.client()
			if err != nil {
				return err
			}
			return run(c, cl, naming.ServiceKey{Namespace: t.namespace, Group: t.group, Name: args[0]}, args[1:])
		}}
	}
	publication := configPublication{tool: t}
	set := one("set DATAID [FILE]", "Publish the content of a file, or of standard input", cobra.RangeArgs(1, 2), publication.run)
	publication.flags(set)
	c.AddCommand(
		&cobra.Command{Use: "list", Aliases: []string{"ls"}, Short: "List the configurations of a namespace; with --group those of one group", Args: cobra.NoArgs, RunE: func(c *cobra.Command, _ []string) error {
			cl, err := t.client()
			if err != nil {
				return err
			}
			all, err := cl.Configs(c.Context(), t.namespace)
			if err != nil {
				return err
			}
			what := "configuration"
			if c.Flags().Changed("group") {
				what += " in the group " + t.group
				all = slices.DeleteFunc(all, func(s api.ConfigState) bool { return s.Group != t.group })
			}
			t.noteEmpty(c, len(all), what)
			return t.print(c.OutOrStdout(), all, func(w io.Writer) {
				_, _ = fmt.Fprintln(w, "DATAID\tGROUP\tTYPE\tBYTES\tCHANGED\tBY")
				for _, s := range all {
					printf(w, "%s\t%s\t%s\t%d\t%s\t%s\n", s.DataID, s.Group, s.Type, s.Bytes, changedAt(s), strings.TrimSpace(s.User+" "+s.From))
				}
			})
		}},
		one("get DATAID", "Print the content of a configuration", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, _ []string) error {
			if t.jq != "" {
				return usagef("this command prints the content as it is, so --jq has no effect: pipe it into jq")
			}
			content, err := cl.Config(c.Context(), k)
			if err == nil {
				_, err = io.WriteString(c.OutOrStdout(), content)
			}
			return err
		}),
		set,
		one("remove DATAID", "Remove a configuration", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, _ []string) error {
			return t.done(c, "removed", k, cl.RemoveExistingConfig(c.Context(), k))
		}),
		one("history DATAID", "List the former versions of a configuration, also after its removal", cobra.ExactArgs(1), func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, _ []string) error {
			all, err := cl.ConfigVersions(c.Context(), k)
			if err == nil && len(all) == 0 {
				_, err = cl.Config(c.Context(), k) // tells a mistyped name from a first version
			}
			if err != nil {
				return err
			}
			return t.print(c.OutOrStdout(), all, func(w io.Writer) {
				_, _ = fmt.Fprintln(w, "VERSION\tBYTES\tMD5\tPUBLISHED\tBY")
				for n, s := range all {
					printf(w, "%d\t%d\t%s\t%s\t%s\n", n+1, s.Bytes, s.MD5, changedAt(s), strings.TrimSpace(s.User+" "+s.From))
				}
			})
		}),
		one("restore DATAID VERSION", "Publish a former version again; 1 is the newest in the history", cobra.ExactArgs(2), func(c *cobra.Command, cl *client.Admin, k naming.ServiceKey, args []string) error {
			n, err := strconv.Atoi(args[0])
			if err != nil {
				return usagef("version is %q: it must be a number, see rollcall appconfig history %s", args[0], k.Name)
			}
			return t.done(c, "restored", k, cl.RestoreConfig(c.Context(), k, n))
		}),
		newConfigImport(t),
		newConfigSyntax(t),
		newConfigCheck(t),
		newConfigRotateKey(t),
	)
	t.scopeFlags(c)
	for _, sub := range c.Commands() {
		if sub.Name() != "get" {
			t.readFlags(sub)
		}
		if sub.Name() == "list" || sub.Name() == "history" {
			t.watchable(sub)
		}
	}
	return c
}

// done returns err, or prints a line that confirms the change.
func (t *tool) done(c *cobra.Command, what string, k naming.ServiceKey, err error) error {
	if err != nil {
		return err
	}
	return t.confirm(c, what+" "+k.Name+" in group "+k.Group, map[string]string{"result": what, "namespace": k.Namespace, "group": k.Group, "dataId": k.Name})
}

func changedAt(s api.ConfigState) string {
	return time.UnixMilli(s.ModifiedMs).Format(time.DateTime)
}
