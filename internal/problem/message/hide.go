package message

import (
	"slices"

	"rollcall/api"
)

// HideClients replaces the parameters that identify a client with [api.Hidden], also in the parts of a message.
// It reports whether there was one.
func HideClients(m *api.Message) (found bool) {
	if m == nil {
		return false
	}
	names := []string{"client", "agent", "user", "link", "callers", "addresses"}
	if m.Params["client"] != "" { // it has tried to register this address
		names = append(names, "instance")
	}
	for name := range m.Params {
		if slices.Contains(names, name) {
			m.Params[name], found = api.Hidden, true
		}
	}
	for _, parts := range m.Parts {
		for _, part := range parts {
			found = HideClients(part) || found
		}
	}
	return found
}
