package server

import (
	"errors"
	"fmt"
	"slices"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/settings"
)

func Config(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "config", Short: "Show and validate the settings of a server"}
	validate := &cobra.Command{
		Use:   "validate",
		Short: "Validate the settings for `rollcall server`",
		Long: `Check what a start of "rollcall server" with the same flags, variables and file would check: the
values, the address to listen on, the secret, the certificate, and the folders to write. Ports and
stored data are left alone, so the node may be running.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, warnings, err := settings.Load(c.Flags(), env.Variables)
			nacos := settings.NacosEnvironment(env.Variables.Get)
			warnings = slices.Concat(warnings, nacos.Advice(cfg), memoryWarnings(memoryLimit()))
			if text := nacos.LostCluster(cfg); text != "" && err == nil {
				warnings = append(warnings, text)
			}
			for _, text := range warnings {
				c.PrintErrln("warning:", text)
			}
			if err == nil {
				err = cfg.Preflight()
			}
			if err != nil {
				return err
			}
			c.Println("ok")
			return nil
		},
	}
	settings.AddFlags(validate.Flags())
	var markdown bool
	defaults := &cobra.Command{
		Use:   "defaults",
		Short: "List all settings with their defaults",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if markdown {
				c.Print(settings.Markdown())
				return nil
			}
			w := tabwriter.NewWriter(c.OutOrStdout(), 0, 4, 2, ' ', 0)
			_, err := fmt.Fprintln(w, "KEY\tDEFAULT\tENVIRONMENT\tMEANING")
			for _, s := range settings.All() {
				_, errLine := fmt.Fprintf(w, "%s\t%v\t%s\t%s\n", s.Key, s.Default, s.Env(), s.Doc)
				err = errors.Join(err, errLine)
			}
			return errors.Join(err, w.Flush())
		},
	}
	defaults.Flags().BoolVar(&markdown, "markdown", false, "print the page docs/configuration.md")
	c.AddCommand(validate, defaults)
	return c
}
