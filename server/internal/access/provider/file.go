package provider

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/text/yamlfile"
)

// ReadFile returns the providers of a YAML file, sorted by name; none for an empty path. Its error has all faults,
// also those of the files that the settings name.
func ReadFile(path string) (configs []Config, _ error) {
	if path == "" {
		return nil, nil
	}
	providers, err := yamlfile.Read(path)
	if err == nil && len(providers) == 0 { // it would allow anonymous access again
		err = fmt.Errorf("%s must have the name of each provider as a key, with its settings indented below it", path)
	}
	for _, v := range providers {
		c, fault := readProvider(v)
		configs, err = append(configs, c), errors.Join(err, fault)
	}
	if err != nil {
		return nil, fmt.Errorf("providers-file: %w", err)
	}
	slices.SortFunc(configs, func(a, b Config) int { return strings.Compare(a.Name, b.Name) })
	return configs, nil
}

func readProvider(v yamlfile.Value) (Config, error) {
	c := Config{Name: v.Key}
	refuse := func(faults ...error) error {
		for n, fault := range faults {
			faults[n] = v.Errorf("provider %q: %w", c.Name, fault)
		}
		return errors.Join(faults...)
	}
	if !validName.MatchString(c.Name) {
		return c, refuse(errors.New("a name must have up to 32 lowercase letters, digits, hyphens and underscores"))
	}
	values, err := v.Members()
	if err != nil {
		return c, err
	}
	if err := yamlfile.Decode(values, fieldsOf(&c, "")...); err != nil {
		return c, err
	}
	kind := strings.ToLower(c.Type)
	if kind != api.ProviderOIDC && kind != api.ProviderJWT && kind != api.ProviderLDAP {
		return c, refuse(fmt.Errorf("type is %q: it must be oidc, jwt or ldap", c.Type))
	}
	foreign := yamlfile.Decode(values, fieldsOf(&c, kind)...) // keys of other types
	c.Type = kind
	if err := errors.Join(foreign, refuse(c.missing()...)); err != nil {
		return c, err
	}
	c = c.withDefaults()
	return c, refuse(c.faults()...)
}

// fieldsOf returns the keys whose tag types contains a text.
func fieldsOf(c *Config, types string) (out []yamlfile.Field) {
	for f, target := range reflect.ValueOf(c).Elem().Fields() {
		if tag := f.Tag.Get("types"); tag != "" && strings.Contains(tag, types) {
			out = append(out, yamlfile.Field{Key: f.Tag.Get("yaml"), Into: target.Addr().Interface()})
		}
	}
	return out
}

// missing returns an error for each key that the provider needs and lacks.
func (c Config) missing() (errs []error) {
	for _, f := range fieldsOf(&c, c.Type+"!") {
		if reflect.ValueOf(f.Into).Elem().Len() == 0 {
			errs = append(errs, fmt.Errorf("%s is missing: a provider of type %s needs it", f.Key, c.Type))
		}
	}
	if c.GroupFilter != "" && c.GroupBase == "" {
		const text = "group-filter has no effect without group-base: set both, or none to use the attribute memberOf"
		errs = append(errs, errors.New(text))
	}
	return errs
}
