package ai

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/mod/semver"

	"rollcall/internal/ai/layout"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

// RemoveServer removes a version or all, with their fixed addresses. The configurations keep their history.
func (c *Catalog) RemoveServer(ctx context.Context, who Caller, ref ServerRef) error {
	name, err := c.resolve(ctx, who, access.WriteConfig, ref)
	if err != nil {
		return err
	}
	return c.untilUnchanged(ctx, func() error {
		e, err := c.servers.permitted(ctx, who, access.WriteConfig, ref.Namespace, name, ref.Version)
		switch {
		case err != nil:
			return err
		case e.number == 0:
			return serverKind{}.notFound(ref.Namespace, name, "")
		}
		return change{c, who, serverKind{}, e}.removeServer(ctx, ref.Version)
	})
}

func (ch change) removeServer(ctx context.Context, version string) error {
	e := ch.entry
	removed, kept := e.splitVersions(version)
	var parts []part
	var services []naming.ServiceKey
	for _, v := range removed {
		for _, group := range []string{layout.Servers, layout.ServerTools, layout.ServerResources} {
			parts = append(parts, part{key: layout.ServerPart(e.Namespace, group, e.Index.Text("id"), v)})
		}
		svc := layout.ServerService(e.Namespace, e.Name, v)
		if !ch.holdsAddresses(svc) {
			continue
		}
		if err := ch.who.Pass.Require(access.WriteService, svc); err != nil {
			return err
		}
		services = append(services, svc)
	}
	index, err := ch.indexOf(ctx, kept)
	if err != nil {
		return err
	}
	if err := ch.remove(ctx, index, indexTags(e.Name), parts); err != nil {
		return err
	}
	return ch.removeServices(ctx, services)
}

// indexOf returns the index of a server with some of its versions; nil for none. The highest of the
// [successors] becomes the latest.
func (ch change) indexOf(ctx context.Context, versions []Object) (Object, error) {
	e := ch.entry
	kept := Entry{Versions: versions}
	if len(versions) == 0 {
		return nil, nil
	}
	if kept.Version(e.Latest) != nil {
		return serverKind{}.withVersions(e.Namespace, e.Index, versions, e.Latest), nil
	}
	serves := func(version string) bool { return ch.serves(ctx, version) }
	latest := slices.MaxFunc(successors(versions, serves), compareVersions).Text("version")
	description, err := ch.stored(ctx, e.descriptionKey(latest))
	if description == nil { // a damaged version must not prevent a removal
		description = e.Index
	}
	description = description.with("name", e.Name)
	description["id"] = e.Index["id"]
	return serverKind{}.withVersions(e.Namespace, description, versions, latest), err
}

// compareVersions ranks semantic versions above all others.
func compareVersions(a, b Object) int {
	x := a.Text("version")
	y := b.Text("version")
	return cmp.Or(semver.Compare("v"+x, "v"+y), semver.Compare(x, y), cmp.Compare(x, y))
}
