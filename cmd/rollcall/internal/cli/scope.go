package cli

import (
	"cmp"

	"rollcall/api"
	"rollcall/naming"
)

// ScopeText names a namespace or [api.AllNamespaces], and a group unless that is empty.
func ScopeText(namespace, group string) string {
	text := "namespace " + cmp.Or(namespace, naming.DefaultNamespace)
	if namespace == api.AllNamespaces {
		text = "any namespace"
	}
	if group != "" {
		text = "group " + group + " of " + text
	}
	return text
}
