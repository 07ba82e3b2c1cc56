package provider

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"rollcall/api"
	"rollcall/internal/textfile"
)

// list is a YAML sequence, or one value with commas or spaces.
type list []string

func (l *list) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind != yaml.ScalarNode {
		return n.Decode((*[]string)(l))
	}
	*l = strings.Fields(strings.ReplaceAll(n.Value, ",", " "))
	return nil
}

// ReadFile returns the providers of a YAML file, sorted by name; none for an empty path. Its error has all faults,
// also those of the files that the settings name.
func ReadFile(path string) (configs []Config, _ error) {
	if path == "" {
		return nil, nil
	}
	byName, err := readMapping(path)
	if err != nil {
		return nil, fmt.Errorf("providers-file: %w", err)
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		c, faults := readProvider(name, new(byName[name]))
		for _, fault := range faults {
			errs = append(errs, fmt.Errorf("providers-file %s, provider %q: %w", path, name, fault))
		}
		configs = append(configs, c)
	}
	return configs, errors.Join(errs...)
}

// readMapping refuses a file without providers, which would allow anonymous access again.
func readMapping(path string) (byName map[string]yaml.Node, _ error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	var root, second yaml.Node
	if err := decoder.Decode(&root); err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%s is not YAML: %s", path, strings.TrimPrefix(err.Error(), "yaml: "))
	}
	if err := decoder.Decode(&second); !errors.Is(err, io.EOF) && (err != nil || second.Content[0].ShortTag() != "!!null") {
		return nil, fmt.Errorf("%s has a second YAML document: remove the line ---", path)
	}
	if root.Decode(&byName) != nil || len(byName) == 0 {
		return nil, fmt.Errorf("%s must have the name of each provider as a key, once, with its settings indented below it", path)
	}
	return byName, nil
}

func readProvider(name string, node *yaml.Node) (c Config, errs []error) {
	var values map[string]yaml.Node
	if !validName.MatchString(name) {
		return c, []error{errors.New("a name must have up to 32 lowercase letters, digits, hyphens and underscores")}
	}
	if node.Decode(&values) != nil {
		return c, []error{fmt.Errorf("line %d: its settings must be keys with values, each key once, indented below the name", node.Line)}
	}
	c.Name, c.Type = name, values["type"].Value
	if c.Type != api.ProviderOIDC && c.Type != api.ProviderJWT && c.Type != api.ProviderLDAP {
		return c, []error{fmt.Errorf("type is %q: it must be oidc, jwt or ldap", c.Type)}
	}
	var known []string
	for f, target := range reflect.ValueOf(&c).Elem().Fields() {
		key, types := f.Tag.Get("yaml"), f.Tag.Get("types")
		if !strings.Contains(types, c.Type) {
			continue
		}
		known = append(known, key)
		value := values[key]
		switch {
		case value.Decode(target.Addr().Interface()) != nil:
			errs = append(errs, fmt.Errorf("line %d: %s must be %s", value.Line, key, describeType(f.Type)))
		case strings.Contains(types, c.Type+"!") && target.Len() == 0:
			errs = append(errs, fmt.Errorf("%s is missing: a provider of type %s needs it", key, c.Type))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(known, key) {
			errs = append(errs, fmt.Errorf("line %d: unknown key %q; type %s has %s", values[key].Line, key, c.Type, strings.Join(known, ", ")))
		}
	}
	if c.GroupFilter != "" && c.GroupBase == "" {
		errs = append(errs, errors.New("group-filter has no effect without group-base: set both, or none to use the attribute memberOf"))
	}
	if len(errs) > 0 {
		return c, errs
	}
	c = c.withDefaults()
	return c, c.faults()
}

func describeType(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[bool]():
		return "true or false"
	case reflect.TypeFor[time.Duration]():
		return "a duration with a unit, such as 3s"
	case reflect.TypeFor[list]():
		return "a list of single values, such as [a, b]"
	}
	return "a single value; put one with brackets in quotes"
}
