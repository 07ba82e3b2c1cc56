package render

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rollcall/client"
	"rollcall/internal/text/hint"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// A service is known if a server has it, or if the file was made from it before. A service that has lost all its
// instances therefore gives an empty list, while a mistyped name does not replace a working file.

// exists reports whether a service without instances is known.
func (in *inputs) exists(ctx context.Context, key naming.ServiceKey) (bool, error) {
	if in.known[key] {
		return true, nil
	}
	_, err := in.client.ServiceSettings(ctx, key)
	if refusal, refused := errors.AsType[*client.ServerError](err); refused {
		// Nacos can keep this endpoint from its clients, which says nothing against the name.
		return refusal.Code != wire.CodeServiceUnknown, nil
	}
	return err == nil, err
}

// unknown returns the services of the round that are not known.
func (v *view) unknown() []naming.ServiceKey {
	keys := slices.SortedFunc(maps.Keys(v.lists), naming.ServiceKey.Compare)
	return slices.DeleteFunc(keys, func(key naming.ServiceKey) bool { return v.inputs.known[key] })
}

// namesOf names the first of some services.
func (v *view) namesOf(keys []naming.ServiceKey) string {
	var names []string
	for _, key := range keys {
		names = append(names, v.nameOf(key))
	}
	return shortList(names)
}

// checkNames refuses a round that has asked for services, and has found none.
func (v *view) checkNames(ctx context.Context) error {
	missing := v.unknown()
	if len(missing) < len(v.lists) {
		return nil
	}
	for pattern := range v.listings {
		if v.inputs.listings[pattern].hasMatched {
			return nil
		}
		missing = append(missing, pattern)
	}
	if len(missing) == 0 {
		return nil
	}
	v.warnings = nil // they describe its empty lists
	if err := v.inputs.cfg.CheckNamespace(ctx); err != nil {
		return err
	}
	first := missing[0]
	advice := "check the names, the group and the namespace"
	if !strings.Contains(first.Name, "*") {
		advice += ", or create a service that was never deployed with " + hint.Service("service set", first, "--create")
	}
	return fmt.Errorf("the namespace %s has none of the services of the template (%s): %s",
		first.Namespace, v.namesOf(missing), advice)
}
