package server

import (
	"errors"
	"slices"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/settings"
	"rollcall/server"
)

// Settings returns the command settings.
func Settings(env *cli.Env) *cobra.Command {
	return cli.Plain(cli.Spec{
		Name:      "settings",
		Aliases:   []string{"config"},
		Short:     "Show and validate the settings of a server",
		Elsewhere: "For the configurations of applications, use `rollcall appconfig`, such as `rollcall appconfig get DATAID`",
		Commands:  []*cobra.Command{newValidate(env), newDefaults()},
	})
}

func newValidate(env *cli.Env) *cobra.Command {
	c := cli.Plain(cli.Spec{
		Name:  "validate",
		Short: "Validate the settings for `rollcall server`",
		Reads: true,
		Long: `Check what a start of "rollcall server" with the same flags, variables and file would check: the
values, the address to listen on, the secret, the certificate, and the directories to write. Ports and
stored data are left alone, so the node may be running.`,
		Example: `  rollcall settings validate --config node.yaml
  rollcall settings validate --port 18848 --bind 127.0.0.1`,
		Run: func(c *cobra.Command, _ []string) error {
			cfg, found, err := loadSettings(env, c)
			nacos := settings.NacosEnvironment(env.Variables)
			warnings := slices.Concat(found, nacos.Advice(cfg), memoryWarnings(memoryLimit()))
			if text := nacos.LostCluster(cfg); text != "" && err == nil {
				warnings = append(warnings, text)
			}
			for _, text := range warnings {
				c.PrintErrln("warning:", text)
			}
			if err == nil {
				err = errors.Join(checkMemoryShare(), cfg.Preflight())
			}
			if err != nil {
				return err
			}
			c.Println("ok")
			return nil
		},
	})
	addSettings(c)
	return c
}

func newDefaults() *cobra.Command {
	var markdown bool
	c := cli.Plain(cli.Spec{
		Name:  "defaults",
		Short: "List all settings with their defaults",
		Reads: true,
		Example: `  rollcall settings defaults
  rollcall settings defaults | grep tls`,
		Run: func(c *cobra.Command, _ []string) error {
			if markdown {
				c.Print(settings.Markdown())
				return nil
			}
			w := tabwriter.NewWriter(c.OutOrStdout(), 0, 4, 2, ' ', 0)
			cli.Table[settings.Setting]{
				{Header: "KEY", Cell: func(s settings.Setting) any { return s.Key }},
				{Header: "DEFAULT", Cell: func(s settings.Setting) any { return s.Default }},
				{Header: "ENVIRONMENT", Cell: func(s settings.Setting) any { return s.Env() }},
				{Header: "MEANING", Cell: func(s settings.Setting) any { return s.Doc }},
			}.Write(w, false, settings.All())
			return w.Flush()
		},
	})
	c.Flags().BoolVar(&markdown, "markdown", false, "print the tables of docs/reference/settings.md")
	c.Flags().Lookup("markdown").Hidden = true
	return c
}

// addSettings adds --config, and a flag for each setting.
func addSettings(c *cobra.Command) {
	cli.StringFlag(c.Flags(), input.Path, new(string), "config", "", "YAML file with the settings below; flags and variables override it")
	settings.AddFlags(c.Flags())
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if s, ok := f.Value.(*settings.Flag); ok && len(s.Words()) > 0 {
			cli.CompleteFlag(c, f.Name, cli.Words(s.Words()...))
		}
	})
	c.SetUsageFunc(printUsage)
}

// printUsage prints the usage of a command, with its settings in groups after the other flags.
func printUsage(c *cobra.Command) error {
	var listed []*pflag.Flag
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if _, ok := f.Value.(*settings.Flag); ok && !f.Hidden {
			f.Hidden, listed = true, append(listed, f)
		}
	})
	err := new(cobra.Command).UsageFunc()(c)
	for _, f := range listed {
		f.Hidden = false
	}
	c.Print(settings.Help())
	return err
}

func loadSettings(env *cli.Env, c *cobra.Command) (server.Config, []string, error) {
	return settings.Load(c.Flag("config").Value.String(), c.Flags(), env.Variables)
}
