package settings

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/server"
)

// Setting is one field of server.Config, which explains the tags. The name of its flag has hyphens
// for the dots of the key, and its environment variable is in capitals with underscores.
type Setting struct {
	Key, Doc  string
	Default   any
	successor string // flag that replaces a deprecated setting; empty: it is not deprecated
	Tag       reflect.StructTag
	index     []int // of the field
}

const EnvPrefix = "ROLLCALL_"

func (s Setting) Flag() string { return strings.ReplaceAll(s.Key, ".", "-") }

func (s Setting) Env() string {
	return EnvPrefix + strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(s.Key))
}

// Kind returns how the setting is read; empty: it is a string without a tag for that.
func (s Setting) Kind() input.Kind {
	if !s.IsText() {
		return input.TypeKind(s.typeName())
	}
	if s.Tag.Get("kind") == "" && s.Tag.Get("words") != "" {
		return input.Word
	}
	return input.Kind(s.Tag.Get("kind"))
}

// typeName returns the name that pflag has for the type of the setting.
func (s Setting) typeName() string {
	if _, ok := s.Default.(time.Duration); ok {
		return "duration"
	}
	if reflect.ValueOf(s.Default).CanInt() {
		return "int"
	}
	return reflect.TypeOf(s.Default).Kind().String()
}

func (s Setting) IsText() bool { return reflect.TypeOf(s.Default).Kind() == reflect.String }

func (s Setting) Field(cfg *server.Config) reflect.Value {
	return reflect.ValueOf(cfg).Elem().FieldByIndex(s.index)
}

// Accepted returns all settings in the order of the fields of server.Config.
func Accepted() []Setting { return settingsOf("", nil, reflect.ValueOf(server.DefaultConfig())) }

// All returns the settings that are not deprecated.
func All() []Setting {
	return slices.DeleteFunc(Accepted(), func(s Setting) bool { return s.successor != "" })
}

func settingsOf(prefix string, parent []int, v reflect.Value) []Setting {
	var out []Setting
	for n := range v.NumField() {
		field := v.Type().Field(n)
		key, index := prefix+field.Tag.Get("koanf"), append(slices.Clip(parent), n)
		if field.Type.Kind() == reflect.Struct {
			out = append(out, settingsOf(key+".", index, v.Field(n))...)
			continue
		}
		out = append(out, Setting{key, field.Tag.Get("doc"), v.Field(n).Interface(), field.Tag.Get("successor"), field.Tag, index})
	}
	return out
}

// FlagError is a fault of the configuration that its flags cause.
type FlagError struct{ error }

func (e FlagError) Unwrap() error { return e.error }

// GivenValues has the values of one source by key. A nil value is a key without a value.
type GivenValues map[string]any

// Load reads the configuration. Flags override environment variables, which override the
// file, which overrides defaults. An unknown key is an error, a deprecated one a warning. A fault
// that the flags cause is a [FlagError].
func Load(flags *pflag.FlagSet, environment input.Variables) (server.Config, []string, error) {
	path, _ := flags.GetString("config")
	file, errFile := FileValues(cmp.Or(path, environment[EnvPrefix+"CONFIG"]))
	variables, errVariables := VariableValues(environment)
	if err := errors.Join(errFile, errVariables); err != nil {
		return server.DefaultConfig(), nil, err
	}
	cfg, warnings, err := MergeSettings(environment, file, variables, flagValues(flags))
	if err != nil {
		_, _, without := MergeSettings(environment, file, variables, nil)
		for fault := range strings.SplitSeq(err.Error(), "\n") {
			if without == nil || !strings.Contains(without.Error(), fault) {
				return cfg, warnings, FlagError{err}
			}
		}
	}
	return cfg, warnings, err
}

// MergeSettings returns the validated configuration of three sources.
func MergeSettings(environment input.Variables, file, variables, flags GivenValues) (cfg server.Config, warnings []string, err error) {
	cfg = server.DefaultConfig()
	given := make(map[string]bool)
	sources := []GivenValues{file, variables, flags}
	var errs []error
	for _, s := range Accepted() {
		field := s.Field(&cfg)
		for _, source := range sources {
			value, ok := source[s.Key]
			given[s.Key] = given[s.Key] || ok
			if value != nil {
				field.Set(reflect.ValueOf(value).Convert(field.Type()))
			}
		}
		if text, set := environment[s.Env()]; set && text == "" && s.IsText() && !field.IsZero() && flags[s.Key] == nil {
			warnings = append(warnings, fmt.Sprintf("%s is empty, which means unset, so %s keeps its value: remove the variable, or clear the setting with --%s=", s.Env(), s.Key, s.Flag()))
		}
		if s.IsText() {
			value, doubts, err := s.Kind().Resolve(s.Key, field.String())
			warnings, errs = append(warnings, doubts...), append(errs, err)
			field.SetString(value)
		}
	}
	warnings = append(warnings, applyDeprecated(&cfg, func(key string) bool { return given[key] })...)
	warnings = append(warnings, doubtfulSettings(cfg)...)
	_, errLog := NewLogger(cfg.LogLevel, cfg.LogFormat)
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

// VariableValues reads the settings in the environment. An empty variable is unset.
func VariableValues(environment input.Variables) (GivenValues, error) {
	all, out := Accepted(), make(GivenValues)
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(environment)) {
		text := environment[name]
		if !strings.HasPrefix(name, EnvPrefix) || strings.TrimSpace(text) == "" || foreign(name, text) {
			continue
		}
		n := slices.IndexFunc(all, func(s Setting) bool { return s.Env() == name })
		if n < 0 {
			errs = append(errs, fmt.Errorf("the environment has the unknown setting %s; %s", name, suggestSetting(strings.TrimPrefix(name, EnvPrefix), Setting.Env)))
			continue
		}
		value, err := all[n].parse(text)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %s is %q: %w", name, all[n].Key, text, err))
		}
		out[all[n].Key] = value
	}
	return out, errors.Join(errs...)
}
