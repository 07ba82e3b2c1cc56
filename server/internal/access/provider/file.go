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
	providers, err := yamlfile.ReadMembers(path)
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
	if err := v.Decode(&c); err != nil {
		return c, err
	}
	kind := strings.ToLower(c.Type)
	if kind != api.ProviderOIDC && kind != api.ProviderJWT && kind != api.ProviderLDAP {
		return c, refuse(fmt.Errorf("type is %q: it must be oidc, jwt or ldap", c.Type))
	}
	c.Type = kind
	if err := refuse(c.keyFaults()...); err != nil {
		return c, err
	}
	c = c.withDefaults()
	return c, refuse(c.faults()...)
}

// keyFaults returns an error for each key that the provider needs and lacks, or that belongs to another type.
func (c Config) keyFaults() (errs []error) {
	for f, value := range reflect.ValueOf(c).Fields() {
		switch key, types := f.Tag.Get("yaml"), f.Tag.Get("types"); {
		case strings.Contains(types, c.Type+"!") && value.Len() == 0:
			errs = append(errs, fmt.Errorf("%s is missing: a provider of type %s needs it", key, c.Type))
		case types != "" && !strings.Contains(types, c.Type) && !value.IsZero():
			errs = append(errs, fmt.Errorf("%s has no effect in a provider of type %s: remove it", key, c.Type))
		}
	}
	if c.GroupFilter != "" && c.GroupBase == "" {
		const text = "group-filter has no effect without group-base: set both, or none to use the attribute memberOf"
		errs = append(errs, errors.New(text))
	}
	return errs
}
