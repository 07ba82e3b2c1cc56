package access

import "rollcall/naming"

// ListsConfig reports whether a list may show a configuration to a caller.
func (g *Guard) ListsConfig(c *Caller, k naming.ServiceKey) bool {
	return g.cfg.Observe || c.May(ReadConfig, k)
}
