package main

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/knadh/koanf/parsers/yaml"
	"github.com/knadh/koanf/providers/env/v2"
	"github.com/knadh/koanf/providers/file"
	"github.com/knadh/koanf/providers/posflag"
	"github.com/knadh/koanf/v2"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rollcall/server"
)

// setting is one value of the configuration. The name of its flag has hyphens for the dots of
// the key, and its environment variable is in capitals with underscores.
type setting struct {
	key, doc  string
	def       any
	successor string // flag that replaces a deprecated setting; empty: it is not deprecated
}

const envPrefix = "ROLLCALL_"

func (s setting) flag() string { return strings.ReplaceAll(s.key, ".", "-") }

func (s setting) env() string {
	return envPrefix + strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(s.key))
}

// accepted returns all settings in the order of the fields of server.Config.
func accepted() []setting { return settingsOf("", reflect.ValueOf(server.DefaultConfig())) }

// settings returns the settings that are not deprecated.
func settings() []setting {
	return slices.DeleteFunc(accepted(), func(s setting) bool { return s.successor != "" })
}

func settingsOf(prefix string, v reflect.Value) []setting {
	var out []setting
	for n := range v.NumField() {
		field := v.Type().Field(n)
		key := prefix + field.Tag.Get("koanf")
		if field.Type.Kind() == reflect.Struct {
			out = append(out, settingsOf(key+".", v.Field(n))...)
			continue
		}
		out = append(out, setting{key, field.Tag.Get("doc"), v.Field(n).Interface(), field.Tag.Get("successor")})
	}
	return out
}

// addSettings adds a flag for each setting.
func addSettings(flags *pflag.FlagSet) {
	flags.String("config", "", "YAML file with settings")
	for _, s := range accepted() {
		switch def := s.def.(type) {
		case string:
			flags.String(s.flag(), def, s.doc)
		case int:
			flags.Int(s.flag(), def, s.doc)
		case bool:
			flags.Bool(s.flag(), def, s.doc)
		case time.Duration:
			flags.Duration(s.flag(), def, s.doc)
		}
		flags.Lookup(s.flag()).Hidden = s.successor != ""
	}
}

// foreign reports whether a variable with our prefix is not a setting of the server. It
// belongs to the command line tool, or Kubernetes sets it in every pod for a service named
// rollcall, such as ROLLCALL_PORT=tcp://10.0.0.1:8848.
func foreign(name, value string) bool {
	switch name {
	case "ROLLCALL_SERVER", "ROLLCALL_TOKEN", "ROLLCALL_CA", "ROLLCALL_CONFIG", "ROLLCALL_SERVICE_HOST":
		return true
	}
	return strings.HasPrefix(name, "ROLLCALL_SERVICE_PORT") || strings.HasPrefix(name, "ROLLCALL_PORT_") ||
		name == "ROLLCALL_PORT" && strings.Contains(value, "://")
}

// loadConfig reads the configuration. Flags override environment variables, which override the
// file, which overrides defaults. An unknown key is an error, a deprecated one a warning.
func loadConfig(flags *pflag.FlagSet) (cfg server.Config, warnings []string, err error) {
	cfg = server.DefaultConfig()
	given, err := givenSettings(flags)
	if err != nil {
		return cfg, nil, err
	}
	if err := given.Unmarshal("", &cfg); err != nil {
		return cfg, nil, fmt.Errorf("configuration: %w", err)
	}
	warnings = applyDeprecated(&cfg, given.Exists)
	return cfg, warnings, cfg.Validate()
}

// givenSettings returns the values of the file, the environment and the flags, without defaults.
func givenSettings(flags *pflag.FlagSet) (*koanf.Koanf, error) {
	k := koanf.New(".")
	known := make(map[string]bool)
	byFlag, byEnv := make(map[string]string), make(map[string]string)
	for _, s := range accepted() {
		known[s.key] = true
		byFlag[s.flag()], byEnv[s.env()] = s.key, s.key
	}
	path, _ := flags.GetString("config")
	if path == "" {
		path = os.Getenv(envPrefix + "CONFIG")
	}
	if path != "" {
		if err := k.Load(file.Provider(path), yaml.Parser()); err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
		for _, key := range k.Keys() {
			if !known[key] {
				return nil, fmt.Errorf("%s has the unknown key %q; `rollcall config defaults` lists all keys", path, key)
			}
		}
	}
	var unknown []string
	err := k.Load(env.Provider(".", env.Opt{Prefix: envPrefix, TransformFunc: func(name, value string) (string, any) {
		if foreign(name, value) {
			return "", nil
		}
		if key, ok := byEnv[name]; ok {
			return key, value
		}
		unknown = append(unknown, name)
		return "", nil
	}}), nil)
	if err != nil {
		return nil, err
	}
	if len(unknown) > 0 {
		slices.Sort(unknown)
		return nil, fmt.Errorf("unknown settings in the environment: %s; `rollcall config defaults` lists all names", strings.Join(unknown, ", "))
	}
	err = k.Load(posflag.ProviderWithFlag(flags, ".", k, func(f *pflag.Flag) (string, any) {
		if !f.Changed {
			return "", nil
		}
		return byFlag[f.Name], posflag.FlagVal(flags, f)
	}), nil)
	return k, err
}

func newConfig() *cobra.Command {
	c := &cobra.Command{Use: "config", Short: "Show and validate the settings of a server"}
	validate := &cobra.Command{
		Use:   "validate",
		Short: "Validate the settings for `rollcall server`",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			_, warnings, err := loadConfig(c.Flags())
			for _, text := range warnings {
				c.PrintErrln("warning:", text)
			}
			if err != nil {
				return err
			}
			c.Println("ok")
			return nil
		},
	}
	addSettings(validate.Flags())
	var markdown bool
	defaults := &cobra.Command{
		Use:   "defaults",
		Short: "List all settings with their defaults",
		Args:  cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if markdown {
				c.Print(settingsMarkdown())
				return nil
			}
			w := tabwriter.NewWriter(c.OutOrStdout(), 0, 4, 2, ' ', 0)
			_, err := fmt.Fprintln(w, "KEY\tDEFAULT\tENVIRONMENT\tMEANING")
			for _, s := range settings() {
				_, errLine := fmt.Fprintf(w, "%s\t%v\t%s\t%s\n", s.key, s.def, s.env(), s.doc)
				err = errors.Join(err, errLine)
			}
			return errors.Join(err, w.Flush())
		},
	}
	defaults.Flags().BoolVar(&markdown, "markdown", false, "print the page docs/configuration.md")
	c.AddCommand(validate, defaults)
	return c
}

// settingsMarkdown returns docs/configuration.md.
func settingsMarkdown() string {
	var b strings.Builder
	b.WriteString("# Configuration\n\n`rollcall config defaults --markdown` generates this page.\n\n" +
		"Flags override environment variables, which override the YAML file of `--config` (or `ROLLCALL_CONFIG`). " +
		"An unknown key or variable is an error. Durations have units, such as `500ms`, `10s`, `1m`. " +
		"[upgrade.md](upgrade.md#replace-deprecated-settings) lists the deprecated settings.\n\n" +
		"| YAML key | flag | environment | default | meaning |\n|---|---|---|---|---|\n")
	for _, s := range settings() {
		def := fmt.Sprint(s.def)
		if def != "" {
			def = "`" + def + "`"
		}
		fmt.Fprintf(&b, "| `%s` | `--%s` | `%s` | %s | %s |\n", s.key, s.flag(), s.env(), def, s.doc)
	}
	return b.String()
}
