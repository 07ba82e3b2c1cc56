package ai

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"fmt"
	"slices"
	"strings"
	"uuid"

	"rollcall/internal/ai/layout"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

// serverDraft is a checked [ServerWrite].
type serverDraft struct {
	ServerWrite
	version string
	address *naming.Registration // nil unless the endpoint is a fixed address
}

func (c *Catalog) draftServer(ctx context.Context, who Caller, w ServerWrite) (d serverDraft, err error) {
	if err := w.checkShapes(); err != nil {
		return d, err
	}
	d.ServerWrite = w
	detail := w.Description.Object("versionDetail")
	d.version = detail.Text("version")
	if w.Mode != Release {
		d.version = cmp.Or(d.version, w.Description.Text("version"))
	}
	d.Latest = w.Latest || (w.Mode == Release && member[bool](detail, "is_latest"))
	d.Ref.Name = cmp.Or(w.Description.Text("name"), w.Ref.Name)
	d.Ref.ID = cmp.Or(w.Description.Text("id"), w.Ref.ID)
	if w.Mode == Update {
		d.Ref.Name, err = c.resolve(ctx, who, access.WriteConfig, d.Ref)
	}
	err = cmp.Or(err, serverName.checkMember("serverSpecification.name", d.Ref.Name),
		versionRule.checkMember("serverSpecification.versionDetail.version", d.version),
		checkID("serverSpecification.id", d.Ref.ID))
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
	detail := shape{jsontext.KindString: {"version"}}
	optional := shape{
		jsontext.KindBeginObject: {"encryptData", "toolsMeta", "extensions"},
		jsontext.KindBeginArray:  {"tools", "securitySchemes", "resources", "resourceTemplates"},
	}
	return cmp.Or(description.check("serverSpecification", w.Description),
		remote.check("serverSpecification.remoteServerConfig", w.Description.Object("remoteServerConfig")),
		detail.check("serverSpecification.versionDetail", w.Description.Object("versionDetail")),
		optional.check("toolSpecification", w.Tools), optional.check("resourceSpecification", w.Resources),
		checkTools(w.Tools))
}

func checkTools(specification Object) error {
	tools := specification.Objects("tools")
	if len(tools) != len(member[[]jsontext.Value](specification, "tools")) {
		return invalid("toolSpecification.tools", "has an element that is not an object: describe each tool by one")
	}
	members := shape{jsontext.KindString: {"name", "description"}, jsontext.KindBeginObject: {"inputSchema"}}
	for n, tool := range tools {
		field := fmt.Sprintf("toolSpecification.tools[%d]", n)
		if err := members.check(field, tool); err != nil {
			return err
		}
		if strings.TrimSpace(tool.Text("name")) == "" {
			return missing(field + ".name")
		}
	}
	return nil
}

// checkID accepts only the usual form of a UUID. With its fixed length, no data ID can belong to two servers.
func checkID(field, id string) error {
	_, err := uuid.Parse(id)
	isUUID := err == nil && len(id) == idLength
	if id == "" || isUUID {
		return nil
	}
	return invalid(field, "is %q: it must be a UUID, or be left out", naming.Clip(id))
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
	detail = detail.without("is_latest") // only the index keeps it current, so it stays as it was sent
	if sent := d.Description.Object("versionDetail"); sent.has("is_latest") {
		detail.set("is_latest", member[bool](sent, "is_latest"))
	}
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
