package ai

import (
	"context"
	"slices"

	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
)

// checkPromotion refuses to send the callers of a working version to a listed one without an endpoint. A new version
// may become the latest at once, because SDKs release it before they register its endpoints.
func (ch change) checkPromotion(ctx context.Context, d *serverDraft) error {
	e := ch.entry
	moves := d.Latest && d.version != e.Latest
	if !moves || d.address != nil || ch.isCallable(e, d.Description) || !ch.serves(ctx, e.Latest) {
		return nil
	}
	return refuse(Conflict, "the version %s of the MCP server %q has no endpoint in traffic, so it cannot replace %s "+
		"as the latest one: start an instance of it first, or send latest=false", d.version, e.Name, e.Latest)
}

// serves reports whether the callers of a version of a server get an endpoint, or need none.
func (ch change) serves(ctx context.Context, version string) bool {
	description, _ := ch.stored(ctx, ch.entry.descriptionKey(version)) // nobody can call a version that is unreadable
	useNamespace(description, ch.entry.Namespace)
	return description != nil && ch.isCallable(ch.entry, description)
}

func (c *Catalog) isCallable(e *Entry, description Object) bool {
	s := Server{Entry: e, Description: description}
	return s.Local() || c.hasTraffic(s.Service())
}

func (c *Catalog) hasTraffic(svc naming.ServiceKey) bool {
	s, _ := c.registry.Service(svc)
	return slices.ContainsFunc(s.Effective(), traffic.Receives)
}

// successors returns the versions that may follow a removed latest one: those that serve, or all if none does.
func successors(versions []Object, serves func(version string) bool) []Object {
	serving := slices.DeleteFunc(slices.Clone(versions), func(v Object) bool { return !serves(v.Text("version")) })
	if len(serving) == 0 {
		return versions
	}
	return serving
}
