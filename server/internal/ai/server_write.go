package ai

import (
	"cmp"
	"context"
	"slices"

	"rollcall/internal/ai/layout"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

// ServerWrite is a version of a server as its author sends it.
type ServerWrite struct {
	Mode Mode
	// Ref has the namespace, and a name and an ID for a description without them.
	Ref                           ServerRef
	Description, Tools, Resources Object
	// Endpoint is a service or a fixed address; nil: the service NAME::VERSION.
	Endpoint Object
	// Latest makes the version the latest one. The first one always is, and so is one that says so in a release.
	Latest bool
	// ReplaceAddress removes the other fixed addresses of the version.
	ReplaceAddress bool
}

// WriteServer stores a version, and returns the ID of its server.
func (c *Catalog) WriteServer(ctx context.Context, who Caller, w ServerWrite) (id string, err error) {
	d, err := c.draftServer(ctx, who, w)
	if err != nil {
		return "", err
	}
	err = c.untilUnchanged(ctx, func() (err error) {
		id, err = c.writeServer(ctx, who, &d)
		return err
	})
	return id, err
}

// serverMark is the tag that Nacos gives the configurations of servers.
const serverMark = "nacos.internal.config=mcp"

// indexTags returns the tags of an index. Only Nacos searches the one with the name, so a long one can be left out.
func indexTags(name string) string {
	tag := "mcpServerName=" + name
	if len(tag) > appconfig.MaxTag {
		return serverMark
	}
	return serverMark + "," + tag
}

func (c *Catalog) writeServer(ctx context.Context, who Caller, d *serverDraft) (string, error) {
	e, id, err := c.serverToWrite(ctx, who, d)
	if err != nil {
		return "", err
	}
	ch := change{c, who, serverKind{}, e}
	versions := e.Versions
	detail := e.Version(d.version)
	listed := detail != nil
	if !listed {
		detail = Object{"version": encode(d.version), "release_date": encode(now())}
		versions = append(slices.Clip(versions), detail)
	}
	parts := d.parts(id, detail)
	if err := cmp.Or(ch.check(ctx, parts), ch.checkAddress(d)); err != nil {
		return "", err
	}
	switch {
	case !listed:
		ch.inheritSecrecy(parts)
	case d.Mode == Release:
		if complete, err := c.checkReleased(ctx, d, parts); complete || err != nil {
			return id, err
		}
	default:
		if err := ch.checkPromotion(ctx, d); err != nil {
			return "", err
		}
	}
	return id, ch.writeVersion(ctx, d, parts, versions)
}

// inheritSecrecy marks each part of a new version that is secret in another version.
func (ch change) inheritSecrecy(parts []part) {
	e := ch.entry
	for n, p := range parts {
		parts[n].secret = ch.isSecretInAny(func(version string) naming.ServiceKey {
			return layout.ServerPart(e.Namespace, p.key.Group, e.Index.Text("id"), version)
		})
	}
}

// writeVersion writes the parts, the index and the fixed address of a version.
//
// The index decides between two writers, so the address follows it: that of the loser would stay in traffic. But the
// version becomes the latest one only after that, so that no crash leaves its callers without an endpoint.
func (ch change) writeVersion(ctx context.Context, d *serverDraft, parts []part, versions []Object) error {
	e := ch.entry
	numbers, err := ch.writeParts(ctx, parts)
	if err != nil {
		return err
	}
	description := parts[slices.IndexFunc(parts, func(p part) bool { return p.key.Group == layout.Servers })].content
	promoted := serverKind{}.withVersions(e.Namespace, description, versions, d.version)
	index := promoted
	isLatest := e.Latest == "" || e.Latest == d.version
	waits := !isLatest && d.Latest && d.address != nil
	if !isLatest && (waits || !d.Latest) {
		index = serverKind{}.withVersions(e.Namespace, e.Index, versions, e.Latest)
	}
	number, err := ch.writeIndex(ctx, index, indexTags(e.Name), numbers)
	if err != nil {
		return err
	}
	if err := ch.registerAddress(ctx, d); err != nil || !waits {
		return err
	}
	// Another attempt finds the version that this one has listed, and must not undo a later change of its addresses.
	d.Mode = Update
	d.address = nil
	ch.entry = &Entry{Name: e.Name, key: e.key, number: number}
	_, err = ch.writeIndex(ctx, promoted, indexTags(e.Name), numbers)
	return err
}

// serverToWrite returns the entry that a write changes or creates, and its ID.
func (c *Catalog) serverToWrite(ctx context.Context, who Caller, d *serverDraft) (*Entry, string, error) {
	e, err := c.servers.permitted(ctx, who, access.WriteConfig, d.Ref.Namespace, d.Ref.Name, "")
	if err != nil {
		return nil, "", err
	}
	exists := e.number != 0
	id := e.Index.Text("id")
	switch {
	case exists && d.Mode == Create:
		return nil, "", refuse(Conflict, "the MCP server %q exists already: update it, or choose another name", e.Name)
	case exists && d.Ref.ID != "" && d.Ref.ID != id:
		return nil, "", otherID(d.Ref)
	case exists:
		return e, id, nil
	case d.Mode == Update:
		return nil, "", serverKind{}.notFound(e.Namespace, e.Name, "")
	}
	id = d.Ref.ID
	if id == "" {
		if id, err = c.freeID(ctx, e); err != nil {
			return nil, "", err
		}
	}
	e.key = layout.ServerIndex(e.Namespace, id)
	return e, id, who.require(access.WriteConfig, e.key, e.Name)
}

// freeID returns the first ID that follows from the name of a new server, and that no other server has chosen.
func (c *Catalog) freeID(ctx context.Context, e *Entry) (string, error) {
	for id := defaultID(e.Namespace, e.Name); ; id = defaultID(e.Namespace, id) {
		other, err := c.servers.decode(ctx, layout.ServerIndex(e.Namespace, id))
		if other == nil || other.Name == e.Name {
			return id, err
		}
	}
}

// checkReleased refuses a release whose version is stored with other content. The version is not complete if somebody
// has removed a part, which the release then restores.
func (c *Catalog) checkReleased(ctx context.Context, d *serverDraft, parts []part) (complete bool, err error) {
	exists := refuse(VersionExists, "the MCP server %q has the version %s already, with other content: "+
		"release a new version, or update this one through the admin API", d.Ref.Name, d.version)
	complete = true
	for _, p := range parts {
		if p.content == nil { // the description would refer to it
			continue
		}
		stored, err := c.stored(ctx, p.key)
		switch {
		case err != nil:
			return false, err
		case stored == nil:
			complete = false
		case !p.matches(stored):
			return false, exists
		}
	}
	if c.hasAddress(d) {
		return complete, nil
	}
	if svc, _ := c.registry.Service(d.ownService()); len(svc.Instances) > 0 {
		return false, exists
	}
	return false, nil // the release that has listed the version has not got that far
}
