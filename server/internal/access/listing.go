package access

import (
	"cmp"

	"rollcall/naming"
)

// UserMayWrite returns a test of the present permission of a local user to write a configuration.
func (g *Guard) UserMayWrite(name string) func(naming.ServiceKey) bool {
	c := g.user(name, decode[userRecord](g.router.Record(userKey(name))).login())
	return func(k naming.ServiceKey) bool { return c.May(WriteConfig, k) }
}

// ListsConfig reports whether a list may show a configuration to a caller.
func (g *Guard) ListsConfig(c *Caller, k naming.ServiceKey) bool {
	return g.observes(c, ReadConfig) || c.May(ReadConfig, k)
}

// ListedConfigs returns [Guard.ListsConfig] for a namespace, or for all if that is empty. It shows
// all if the caller may list all configurations there, so that a page need not visit the others.
func (g *Guard) ListedConfigs(c *Caller, namespace string) naming.Visibility {
	if g.ListsConfig(c, naming.ServiceKey{Namespace: cmp.Or(namespace, "*"), Group: "*", Name: "*"}) {
		return naming.AllVisible()
	}
	return naming.VisibleIf(func(k naming.ServiceKey) bool { return g.ListsConfig(c, k) })
}

// MentionsConfig reports whether problems, events, the audit and counts may mention a configuration to a caller.
// Monitoring needs all of them. Unlike [Guard.ListsConfig], it allows neither the content nor its checksum.
func (g *Guard) MentionsConfig(c *Caller, k naming.ServiceKey) bool {
	return c.May(ReadOperator, naming.ServiceKey{}) || g.ListsConfig(c, k)
}

// MentionedConfigs is [Guard.ListedConfigs] for [Guard.MentionsConfig].
func (g *Guard) MentionedConfigs(c *Caller, namespace string) naming.Visibility {
	if c.May(ReadOperator, naming.ServiceKey{}) {
		return naming.AllVisible()
	}
	return g.ListedConfigs(c, namespace)
}
