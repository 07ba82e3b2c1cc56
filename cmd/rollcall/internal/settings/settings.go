package settings

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/setting"
	"rollcall/server"
)

// Setting is one field of server.Config, which explains the tags. The name of its flag has hyphens
// for the dots of the key, and its environment variable is in capitals with underscores.
type Setting struct {
	Key, Doc string
	Default  any
	tag      reflect.StructTag
	index    []int // of the field
}

// EnvPrefix begins the name of each environment variable.
const EnvPrefix = "ROLLCALL_"

func (s Setting) flag() string { return strings.ReplaceAll(s.Key, ".", "-") }

// Env returns the name of the setting's variable.
func (s Setting) Env() string {
	return EnvPrefix + strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(s.Key))
}

// Kind returns how the setting is read; empty: it is a string without a tag for that.
func (s Setting) Kind() input.Kind {
	if !s.isText() {
		return input.TypeKind(s.typeName())
	}
	if s.tag.Get("kind") == "" && s.tag.Get("words") != "" {
		return input.Word
	}
	return input.Kind(s.tag.Get("kind"))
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

func (s Setting) isText() bool { return reflect.TypeOf(s.Default).Kind() == reflect.String }

func (s Setting) field(cfg *server.Config) reflect.Value {
	return reflect.ValueOf(cfg).Elem().FieldByIndex(s.index)
}

// All returns all settings in the order of the fields of server.Config.
func All() []Setting { return settingsOf("", nil, reflect.ValueOf(server.DefaultConfig())) }

func settingsOf(prefix string, parent []int, v reflect.Value) []Setting {
	var out []Setting
	for n := range v.NumField() {
		field := v.Type().Field(n)
		key, index := prefix+field.Tag.Get("koanf"), append(slices.Clip(parent), n)
		if key == prefix+"-" {
			continue
		}
		if field.Type.Kind() == reflect.Struct {
			out = append(out, settingsOf(key+".", index, v.Field(n))...)
			continue
		}
		out = append(out, Setting{key, field.Tag.Get("doc"), v.Field(n).Interface(), field.Tag, index})
	}
	return out
}

// Changed returns the keys and values of the settings that differ from their defaults, as attributes for a log. No
// setting has a secret.
func Changed(cfg server.Config) (attributes []any) {
	for _, s := range All() {
		if value := s.field(&cfg).Interface(); value != s.Default {
			attributes = append(attributes, s.Key, fmt.Sprint(value))
		}
	}
	return attributes
}

// FlagError is a fault of the configuration in which a setting from a flag takes part.
type FlagError struct{ error }

func (e FlagError) Unwrap() error { return e.error }

// givenValues has the values of one source by key. A nil value is a key without a value.
type givenValues map[string]any

// Load reads the configuration. Flags override environment variables, which override the
// file at path or in ROLLCALL_CONFIG, which overrides defaults. An unknown key is an error. A fault
// that the flags cause is a [FlagError]. The warnings are about settings that are accepted, but probably not meant.
func Load(path string, flags *pflag.FlagSet, environment input.Variables) (cfg server.Config, warnings []string, err error) {
	file, errFile := fileValues(cmp.Or(path, environment[EnvPrefix+"CONFIG"]))
	variables, errVariables := variableValues(environment)
	if err := errors.Join(errFile, errVariables); err != nil {
		return server.DefaultConfig(), nil, err
	}
	given := flagValues(flags)
	cfg, warnings, err = mergeSettings(environment, file, variables, given)
	atFault := setting.Names(err)
	for _, s := range All() {
		if given[s.Key] != nil && slices.Contains(atFault, s.flag()) {
			return cfg, warnings, FlagError{err}
		}
	}
	return cfg, warnings, err
}

// mergeSettings returns the validated configuration of three sources.
func mergeSettings(environment input.Variables, file, variables, flags givenValues) (cfg server.Config, warnings []string, err error) {
	cfg = server.DefaultConfig()
	sources := []givenValues{file, variables, flags}
	var errs []error
	for _, s := range All() {
		field := s.field(&cfg)
		for _, source := range sources {
			if value := source[s.Key]; value != nil {
				field.Set(reflect.ValueOf(value).Convert(field.Type()))
			}
		}
		if text, set := environment[s.Env()]; set && text == "" && s.isText() && !field.IsZero() && flags[s.Key] == nil {
			warnings = append(warnings, fmt.Sprintf("%s is empty, which means unset, so %s keeps its value: "+
				"remove the variable, or clear the setting with --%s=", s.Env(), s.Key, s.flag()))
		}
		if s.isText() {
			value, doubts, err := s.Kind().Resolve(s.Key, field.String())
			warnings = append(warnings, doubts...)
			if err != nil {
				errs = append(errs, &setting.Error{Names: []string{s.flag()}, Err: err})
			}
			field.SetString(value)
		}
	}
	cfg.IdleSet = slices.ContainsFunc(sources, func(source givenValues) bool { return source["idle"] != nil })
	cfg.GraceSet = slices.ContainsFunc(sources, func(source givenValues) bool { return source["grace"] != nil })
	warnings = append(warnings, doubtfulSettings(cfg)...)
	_, errLog := NewLogger(io.Discard, cfg.LogLevel, cfg.LogFormat)
	return cfg, warnings, errors.Join(append(errs, cfg.Validate(), errLog)...)
}

// foreign reports whether a variable with our prefix is not a setting of the server. It
// belongs to the command line tool, or Kubernetes sets it in every pod for a service named
// rollcall, such as ROLLCALL_PORT=tcp://10.0.0.1:8848.
func foreign(name, value string) bool {
	switch name {
	case "ROLLCALL_SERVER", "ROLLCALL_TOKEN", "ROLLCALL_TOKEN_FILE", "ROLLCALL_CA", "ROLLCALL_CONTEXT", "ROLLCALL_NAMESPACE",
		"ROLLCALL_CLIENT_CERT", "ROLLCALL_CLIENT_KEY", "ROLLCALL_CONFIG", "ROLLCALL_SERVICE_HOST":
		return true
	}
	return strings.HasPrefix(name, "ROLLCALL_SERVICE_PORT") || strings.HasPrefix(name, "ROLLCALL_PORT_") ||
		name == "ROLLCALL_PORT" && strings.Contains(value, "://")
}

// variableValues reads the settings in the environment. An empty variable is unset.
func variableValues(environment input.Variables) (givenValues, error) {
	all, out := All(), make(givenValues)
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(environment)) {
		text := environment[name]
		if !strings.HasPrefix(name, EnvPrefix) || strings.TrimSpace(text) == "" || foreign(name, text) {
			continue
		}
		n := slices.IndexFunc(all, func(s Setting) bool { return s.Env() == name })
		if n < 0 {
			errs = append(errs, fmt.Errorf("the environment has the unknown setting %s; %s",
				name, suggestSetting(strings.TrimPrefix(name, EnvPrefix), Setting.Env)))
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
