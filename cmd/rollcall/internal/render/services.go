package render

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"rollcall/naming"
)

// services returns the names of the services that match a pattern, sorted.
func (v *view) services(ctx context.Context, pattern naming.ServiceKey) ([]string, error) {
	if names, ok := v.listings[pattern]; ok {
		return names, nil
	}
	if v.isClosed {
		return nil, errClosed
	}
	l, err := v.inputs.listing(ctx, pattern)
	if err != nil {
		return nil, err
	}
	// A watch drops a service with its last instance. A proxy would then refuse the files that refer to its upstream.
	if !v.inputs.offline() {
		if l.stored, err = v.inputs.storedServices(ctx, pattern); err != nil {
			return nil, err
		}
	}
	names := append([]string{}, l.stored...) // json makes null of nil
	l.use(func(watched []naming.ServiceKey) {
		for _, key := range watched {
			names = append(names, key.Name)
		}
	})
	slices.Sort(names)
	names = v.usableNames(pattern, slices.Compact(names))
	l.hasMatched = l.hasMatched || len(names) > 0
	v.listings[pattern] = names
	v.used = append(v.used, input{name: v.nameOf(pattern), amount: counted(len(names), "service")})
	return names, nil
}

// storedServices asks for the services that match a pattern, also those without instances.
func (in *inputs) storedServices(ctx context.Context, pattern naming.ServiceKey) (matching []string, _ error) {
	const size = 1000
	for page := 1; ; page++ {
		names, count, err := in.client.Services(ctx, pattern.Group, page, size)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if naming.Matches(pattern.Name, name) {
				matching = append(matching, name)
			}
		}
		if page*size >= count {
			return matching, nil
		}
	}
}

// usableNames leaves out the names that could break a file. nginx ignores the case of an upstream's name, so of those
// that differ only in case, the one that the file has had stays.
func (v *view) usableNames(pattern naming.ServiceKey, names []string) []string {
	spelling := make(map[string]string) // by the name in lower case
	for _, name := range names {
		other := pattern
		other.Name = spelling[strings.ToLower(name)]
		if !v.inputs.known[other] {
			spelling[strings.ToLower(name)] = name
		}
	}
	return slices.DeleteFunc(names, func(name string) bool {
		var why string
		switch other := spelling[strings.ToLower(name)]; {
		case !plainValue.MatchString(name):
			why = "a listed name may have only letters, digits and ._:/-"
		case other != name:
			why = "it differs from " + other + " only in case"
		default:
			return false
		}
		v.warnings = append(v.warnings, fmt.Sprintf("the service %q is left out: %s", naming.Clip(name), why))
		return true
	})
}
