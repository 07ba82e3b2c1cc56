package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"rollcall/server"
)

// setting is one field of server.Config, which explains the tags. The name of its flag has hyphens
// for the dots of the key, and its environment variable is in capitals with underscores.
type setting struct {
	key, doc  string
	def       any
	successor string // flag that replaces a deprecated setting; empty: it is not deprecated
	tag       reflect.StructTag
	index     []int // of the field
}

const envPrefix = "ROLLCALL_"

func (s setting) flag() string { return strings.ReplaceAll(s.key, ".", "-") }

func (s setting) env() string {
	return envPrefix + strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(s.key))
}

// kind returns how the setting is read; empty: it is a string without a tag for that.
func (s setting) kind() kind {
	if !s.isText() {
		return typeKind(s.typeName())
	}
	if s.tag.Get("kind") == "" && s.tag.Get("words") != "" {
		return kindWord
	}
	return kind(s.tag.Get("kind"))
}

// typeName returns the name that pflag has for the type of the setting.
func (s setting) typeName() string {
	if _, ok := s.def.(time.Duration); ok {
		return "duration"
	}
	if reflect.ValueOf(s.def).CanInt() {
		return "int"
	}
	return reflect.TypeOf(s.def).Kind().String()
}

func (s setting) isText() bool { return reflect.TypeOf(s.def).Kind() == reflect.String }

func (s setting) field(cfg *server.Config) reflect.Value {
	return reflect.ValueOf(cfg).Elem().FieldByIndex(s.index)
}

// accepted returns all settings in the order of the fields of server.Config.
func accepted() []setting { return settingsOf("", nil, reflect.ValueOf(server.DefaultConfig())) }

// settings returns the settings that are not deprecated.
func settings() []setting {
	return slices.DeleteFunc(accepted(), func(s setting) bool { return s.successor != "" })
}

func settingsOf(prefix string, parent []int, v reflect.Value) []setting {
	var out []setting
	for n := range v.NumField() {
		field := v.Type().Field(n)
		key, index := prefix+field.Tag.Get("koanf"), append(slices.Clip(parent), n)
		if field.Type.Kind() == reflect.Struct {
			out = append(out, settingsOf(key+".", index, v.Field(n))...)
			continue
		}
		out = append(out, setting{key, field.Tag.Get("doc"), v.Field(n).Interface(), field.Tag.Get("successor"), field.Tag, index})
	}
	return out
}

// givenValues has the values of one source by key. A nil value is a key without a value.
type givenValues map[string]any

// loadConfig reads the configuration. Flags override environment variables, which override the
// file, which overrides defaults. An unknown key is an error, a deprecated one a warning. A fault
// that the flags cause is a [usageError].
func loadConfig(flags *pflag.FlagSet) (server.Config, []string, error) {
	path, _ := flags.GetString("config")
	file, errFile := fileValues(cmp.Or(path, os.Getenv(envPrefix+"CONFIG")))
	variables, errVariables := variableValues(os.Environ())
	if err := errors.Join(errFile, errVariables); err != nil {
		return server.DefaultConfig(), nil, err
	}
	cfg, warnings, err := mergeSettings(file, variables, flagValues(flags))
	if err != nil {
		_, _, without := mergeSettings(file, variables, nil)
		for fault := range strings.SplitSeq(err.Error(), "\n") {
			if without == nil || !strings.Contains(without.Error(), fault) {
				return cfg, warnings, usageError{err}
			}
		}
	}
	return cfg, warnings, err
}

// mergeSettings returns the validated configuration of three sources.
func mergeSettings(file, variables, flags givenValues) (cfg server.Config, warnings []string, err error) {
	cfg = server.DefaultConfig()
	given := make(map[string]bool)
	sources := []givenValues{file, variables, flags}
	var errs []error
	for _, s := range accepted() {
		field := s.field(&cfg)
		for _, source := range sources {
			value, ok := source[s.key]
			given[s.key] = given[s.key] || ok
			if value != nil {
				field.Set(reflect.ValueOf(value).Convert(field.Type()))
			}
		}
		if text, set := os.LookupEnv(s.env()); set && text == "" && s.isText() && !field.IsZero() && flags[s.key] == nil {
			warnings = append(warnings, fmt.Sprintf("%s is empty, which means unset, so %s keeps its value: remove the variable, or clear the setting with --%s=", s.env(), s.key, s.flag()))
		}
		if s.isText() {
			value, doubts, err := s.kind().resolve(s.key, field.String())
			warnings, errs = append(warnings, doubts...), append(errs, err)
			field.SetString(value)
		}
	}
	warnings = append(warnings, applyDeprecated(&cfg, func(key string) bool { return given[key] })...)
	warnings = append(warnings, doubtfulSettings(cfg)...)
	_, errLog := newLogger(cfg.LogLevel, cfg.LogFormat)
	return cfg, warnings, errors.Join(append(errs, cfg.Validate(), errLog)...)
}

// foreign reports whether a variable with our prefix is not a setting of the server. It
// belongs to the command line tool, or Kubernetes sets it in every pod for a service named
// rollcall, such as ROLLCALL_PORT=tcp://10.0.0.1:8848.
func foreign(name, value string) bool {
	switch name {
	case "ROLLCALL_SERVER", "ROLLCALL_TOKEN", "ROLLCALL_CA", "ROLLCALL_CONTEXT", "ROLLCALL_NAMESPACE", "ROLLCALL_CONFIG", "ROLLCALL_SERVICE_HOST":
		return true
	}
	return strings.HasPrefix(name, "ROLLCALL_SERVICE_PORT") || strings.HasPrefix(name, "ROLLCALL_PORT_") ||
		name == "ROLLCALL_PORT" && strings.Contains(value, "://")
}

// variableValues reads entries of the form NAME=VALUE. An empty variable is unset.
func variableValues(environ []string) (givenValues, error) {
	all, out := accepted(), make(givenValues)
	var errs []error
	for _, entry := range slices.Sorted(slices.Values(environ)) {
		name, text, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, envPrefix) || strings.TrimSpace(text) == "" || foreign(name, text) {
			continue
		}
		n := slices.IndexFunc(all, func(s setting) bool { return s.env() == name })
		if n < 0 {
			errs = append(errs, fmt.Errorf("the environment has the unknown setting %s; %s", name, suggestSetting(strings.TrimPrefix(name, envPrefix), setting.env)))
			continue
		}
		value, err := all[n].parse(text)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %s is %q: %w", name, all[n].key, text, err))
		}
		out[all[n].key] = value
	}
	return out, errors.Join(errs...)
}
