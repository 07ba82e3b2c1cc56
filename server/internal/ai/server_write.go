package ai

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"slices"
	"uuid"

	"golang.org/x/mod/semver"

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

// serverDraft is a checked [ServerWrite].
type serverDraft struct {
	ServerWrite
	version string
	address *naming.Instance // nil unless the endpoint is a fixed address
}

// WriteServer stores a version, and returns the ID of its server.
func (c *Catalog) WriteServer(ctx context.Context, who Caller, w ServerWrite) (id string, err error) {
	d, err := c.draftServer(ctx, who, w)
	if err != nil {
		return "", err
	}
	err = c.untilUnchanged(ctx, func() (err error) {
		id, err = c.writeServer(ctx, who, d)
		return err
	})
	return id, err
}

func (c *Catalog) draftServer(ctx context.Context, who Caller, w ServerWrite) (d serverDraft, err error) {
	if err := w.checkShapes(); err != nil {
		return d, err
	}
	d.ServerWrite = w
	detail := w.Description.Object("versionDetail")
	d.version = cmp.Or(detail.Text("version"), w.Description.Text("version"))
	d.Latest = w.Latest || (w.Mode == Release && member[bool](detail, "is_latest"))
	d.Ref.Name = cmp.Or(w.Description.Text("name"), w.Ref.Name)
	d.Ref.ID = cmp.Or(w.Description.Text("id"), w.Ref.ID)
	if w.Mode == Update {
		d.Ref.Name, err = c.resolve(ctx, who, access.WriteConfig, d.Ref)
	}
	err = cmp.Or(err, serverName.check("serverSpecification.name", d.Ref.Name),
		versionRule.check("serverSpecification.versionDetail.version", d.version), checkID(d.Ref.ID))
	if err != nil {
		return d, err
	}
	// Clients send back what a query has returned.
	d.Description = w.Description.without("namespaceId", "backendEndpoints", "frontendEndpoints", "toolSpec",
		"resourceSpec", "allVersions", "versionDetails", "latestPublishedVersion", "toolsDescriptionRef",
		"resourceDescriptionRef")
	d.Description.set("name", d.Ref.Name)
	d.Description.set("version", d.version)
	d.Description.setDefault("enabled", true)
	d.Description.setDefault("status", "active")
	d.completeOptionalParts()
	return d, d.placeEndpoint()
}

func (w *ServerWrite) checkShapes() error {
	if w.Description == nil {
		return missing("serverSpecification")
	}
	description := shape{
		jsontext.KindString: {
			"id", "name", "protocol", "frontProtocol", "description", "websiteUrl", "version", "status",
		},
		jsontext.KindBeginObject: {"repository", "versionDetail", "remoteServerConfig", "localServerConfig"},
		jsontext.KindBeginArray:  {"packages", "icons", "capabilities"},
		jsontext.KindTrue:        {"enabled"},
	}
	remote := shape{
		jsontext.KindString:      {"exportPath"},
		jsontext.KindBeginObject: {"serviceRef"},
		jsontext.KindBeginArray:  {"frontEndpointConfigList"},
	}
	optional := shape{
		jsontext.KindBeginObject: {"encryptData", "toolsMeta", "extensions"},
		jsontext.KindBeginArray:  {"tools", "securitySchemes", "resources", "resourceTemplates"},
	}
	return cmp.Or(description.check("serverSpecification", w.Description),
		remote.check("serverSpecification.remoteServerConfig", w.Description.Object("remoteServerConfig")),
		optional.check("toolSpecification", w.Tools), optional.check("resourceSpecification", w.Resources))
}

// checkID accepts only the usual form of a UUID. With its fixed length, no data ID can belong to two servers.
func checkID(id string) error {
	_, err := uuid.Parse(id)
	isUUID := err == nil && len(id) == len(uuid.Nil().String())
	if id == "" || isUUID {
		return nil
	}
	return invalid("serverSpecification.id", "is %q: it must be a UUID. Leave it out to get one", naming.Clip(id))
}

// completeOptionalParts gives the tools and the resources the members that the SDKs expect, and drops empty resources.
func (d *serverDraft) completeOptionalParts() {
	if d.Tools != nil {
		d.Tools = d.Tools.without()
		d.Tools.setDefault("tools", []Object{})
		d.Tools.setDefault("toolsMeta", Object{})
		d.Tools.setDefault("securitySchemes", []Object{})
		d.Tools.setDefault("extensions", Object{})
	}
	listed := len(d.Resources.Objects("resources")) + len(d.Resources.Objects("resourceTemplates"))
	if listed == 0 && !d.Resources.has("encryptData") {
		d.Resources = nil
		return
	}
	d.Resources = d.Resources.without()
	d.Resources.setDefault("resources", []Object{})
	d.Resources.setDefault("resourceTemplates", []Object{})
	d.Resources.setDefault("extensions", Object{})
}

// parts returns the configurations of the version. The description follows the parts that it refers to, and precedes
// the removal of the others, so that a replaced version can be read at each step.
func (d *serverDraft) parts(id string, detail Object) []part {
	description := d.Description.with("id", id)
	description.set("versionDetail", detail)
	var present, absent []part
	var capabilities []string
	contents := [...]Object{d.Tools, d.Resources}
	for n, p := range optionalParts() {
		k := layout.ServerPart(d.Ref.Namespace, p.group, id, d.version)
		if contents[n] == nil {
			absent = append(absent, part{key: k})
			continue
		}
		present = append(present, part{key: k, content: contents[n], tags: serverMark})
		description.set(p.ref, k.Name)
		capabilities = append(capabilities, p.capability)
	}
	description.set("capabilities", capabilities)
	main := part{
		key: layout.ServerPart(d.Ref.Namespace, layout.Servers, id, d.version), content: description, tags: serverMark,
		// Each replica of a server has another time of release.
		keeps: func(stored Object) bool {
			stored = stored.without("versionDetail", "namespaceId")
			useNamespace(stored, d.Ref.Namespace)
			return description.without("versionDetail").equal(stored)
		},
	}
	return slices.Concat(present, []part{main}, absent)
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

func (c *Catalog) writeServer(ctx context.Context, who Caller, d serverDraft) (string, error) {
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
	if err := cmp.Or(ch.check(ctx, parts), d.requireAddress(who)); err != nil {
		return "", err
	}
	if listed && d.Mode == Release {
		if complete, err := c.checkReleased(ctx, d, parts); complete || err != nil {
			return id, err
		}
	}
	numbers, err := ch.writeParts(ctx, parts)
	if err != nil {
		return "", err
	}
	if err := c.registerAddress(ctx, d); err != nil {
		return "", err
	}
	index := e.Index
	latest := e.Latest
	if d.Latest || latest == "" || latest == d.version {
		index = parts[slices.IndexFunc(parts, func(p part) bool { return p.key.Group == layout.Servers })].content
		latest = d.version
	}
	index = serverKind{}.withVersions(e.Namespace, index, versions, latest)
	_, err = ch.writeIndex(ctx, index, indexTags(e.Name), numbers)
	return id, err
}

// serverToWrite returns the entry that a write changes or creates, and its ID.
func (c *Catalog) serverToWrite(ctx context.Context, who Caller, d serverDraft) (*Entry, string, error) {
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
		return nil, "", refuse(Conflict, "the MCP server %q has the ID %s, not %s: leave the ID out", e.Name, id, d.Ref.ID)
	case exists:
		return e, id, nil
	case d.Mode == Update:
		return nil, "", serverKind{}.notFound(e.Namespace, e.Name, "")
	}
	id = cmp.Or(d.Ref.ID, defaultID(e.Namespace, e.Name))
	e.key = layout.ServerIndex(e.Namespace, id)
	return e, id, who.require(access.WriteConfig, e.key, e.Name)
}

// checkReleased refuses a release whose version is stored with other content. The version is not complete if somebody
// has removed a part, which the release then restores.
func (c *Catalog) checkReleased(ctx context.Context, d serverDraft, parts []part) (complete bool, err error) {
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
	if !c.hasAddress(d) {
		return false, exists
	}
	return complete, nil
}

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

// indexOf returns the index of a server with some of its versions; nil for none. The highest one succeeds the latest.
func (ch change) indexOf(ctx context.Context, versions []Object) (Object, error) {
	e := ch.entry
	kept := Entry{Versions: versions}
	if len(versions) == 0 {
		return nil, nil
	}
	if kept.Version(e.Latest) != nil {
		return serverKind{}.withVersions(e.Namespace, e.Index, versions, e.Latest), nil
	}
	latest := slices.MaxFunc(versions, compareVersions).Text("version")
	description, err := ch.stored(ctx, layout.ServerPart(e.Namespace, layout.Servers, e.Index.Text("id"), latest))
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
