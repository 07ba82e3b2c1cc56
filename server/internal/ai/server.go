package ai

import (
	"cmp"
	"context"
	"crypto/sha256"
	"maps"
	"regexp"
	"strings"
	"uuid"

	"rollcall/internal/ai/layout"
	"rollcall/internal/config/passwords"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

// protocolStdio is the protocol of a server that its caller starts. It has no endpoints.
const protocolStdio = "stdio"

var serverName = textRule{ //nolint:gochecknoglobals // a constant
	regexp.MustCompile(`^[\w./-]{1,128}$`), "at most 128 ASCII letters, digits and the signs _ - . /", naming.FaultParam,
}

// serverKind is the [kind] of MCP servers.
type serverKind struct{}

func (serverKind) group() string { return layout.ServerIndexes }

func (serverKind) indexKey(namespace string, index Object) naming.ServiceKey {
	return layout.ServerIndex(namespace, index.Text("id"))
}

func (serverKind) defaultKey(namespace, name string) naming.ServiceKey {
	return layout.ServerIndex(namespace, defaultID(namespace, name))
}

// idLength is the length of a UUID in its usual form.
const idLength = 36

// defaultID derives a UUID of version 8 from a name, as in appendix B.2 of RFC 9562.
func defaultID(namespace, name string) string {
	sum := sha256.Sum256([]byte(namespace + "/" + name))
	id := uuid.UUID(sum[:16])
	id[6] = id[6]&0x0f | 0x80
	id[8] = id[8]&0x3f | 0x80
	return id.String()
}

func (serverKind) withVersions(namespace string, index Object, versions []Object, latest string) Object {
	listed := Entry{Versions: marked(versions, "is_latest", latest)}
	// These can have credentials, of which the index must keep no copy when the description is marked as secret.
	index = index.without("toolsDescriptionRef", "resourceDescriptionRef", "localServerConfig", "packages")
	if remote := index.Object("remoteServerConfig"); len(remote.Objects("frontEndpointConfigList")) > 0 {
		index.set("remoteServerConfig", remote.without("frontEndpointConfigList"))
	}
	for _, name := range []string{"repository", "websiteUrl", "remoteServerConfig"} {
		if passwords.IsSecret("", string(index[name])) { // such as a URL with a key
			delete(index, name)
		}
	}
	index.set("namespaceId", namespace)
	index.set("versionDetails", listed.Versions)
	index.set("latestPublishedVersion", latest)
	index.set("version", latest)
	index.set("versionDetail", listed.Version(latest))
	return index
}

func (serverKind) dependent(k naming.ServiceKey) (naming.ServiceKey, bool) {
	if k.Group == layout.Servers && len(k.Name) > idLength {
		return layout.ServerIndex(k.Namespace, k.Name[:idLength]), true
	}
	return k, k.Group == layout.ServerIndexes
}

// row adds the members of the latest description that the index lacks.
func (serverKind) row(e *Entry, public func(naming.ServiceKey) Object) Object {
	description := public(e.descriptionKey(e.Latest))
	useNamespace(description, e.Namespace)
	row := e.Index.without()
	maps.Copy(row, description.only("localServerConfig", "packages", "remoteServerConfig", "repository", "websiteUrl"))
	return row
}

// descriptionKey returns the description of a version of a server.
func (e *Entry) descriptionKey(version string) naming.ServiceKey {
	return layout.ServerPart(e.Namespace, layout.Servers, e.Index.Text("id"), version)
}

func (serverKind) notFound(namespace, name, version string) error {
	if version == "" {
		return refuse(NoServer, "MCP server %q not found in namespace %s: release it first", name, namespace)
	}
	return refuse(NoServerVersion,
		"MCP server %q in namespace %s has no version %q: release it, or ask for the latest one",
		name, namespace, naming.Clip(version))
}

// ServerRef names a server by its name or its ID.
type ServerRef struct {
	Namespace, Name, ID string
	Version             string // empty: the latest one, or in a removal all
}

// resolve returns the name of a server.
func (c *Catalog) resolve(ctx context.Context, who Caller, p access.Permission, ref ServerRef) (string, error) {
	if ref.ID == "" {
		return ref.Name, serverName.check("mcpName", ref.Name)
	}
	k := layout.ServerIndex(ref.Namespace, ref.ID)
	e, err := c.servers.decode(ctx, k)
	if err != nil {
		return "", err
	}
	if e == nil || !who.may(p, k, e.Name) { // the refusal must tell neither the name, nor whether the server exists
		if err := who.Pass.Require(p, k); err != nil {
			return "", err
		}
	}
	switch {
	case e == nil:
		return "", c.unknownID(ctx, ref)
	case ref.Name != "" && ref.Name != e.Name:
		return "", otherID(ref)
	}
	return e.Name, nil
}

// unknownID returns the error for an ID that no server has.
func (c *Catalog) unknownID(ctx context.Context, ref ServerRef) error {
	named, err := c.servers.local(ctx, ref.Namespace, ref.Name)
	if named != nil {
		return otherID(ref)
	}
	return cmp.Or(err, checkID("mcpId", ref.ID), serverKind{}.notFound(ref.Namespace, ref.ID, ""))
}

func otherID(ref ServerRef) error {
	return invalid("mcpId", "is %q, which is not the ID of the MCP server %q: leave the ID out",
		naming.Clip(ref.ID), naming.Clip(ref.Name))
}

// Server is a version of an MCP server.
type Server struct {
	*Entry
	Description Object // as it is stored
	Detail      Object // of the version, from [Entry.Versions]
	// Backends are the instances in traffic. Frontends are what callers use in their place, such as a gateway.
	Backends, Frontends []Endpoint
}

// Server returns a version of a server without its tools and resources.
func (c *Catalog) Server(ctx context.Context, who Caller, ref ServerRef) (*Server, error) {
	s, err := c.describeServer(ctx, who, ref)
	if err != nil {
		return nil, err
	}
	return s, c.addEndpoints(who, s)
}

// describeServer is [Catalog.Server] without the endpoints.
func (c *Catalog) describeServer(ctx context.Context, who Caller, ref ServerRef) (*Server, error) {
	name, err := c.resolve(ctx, who, access.ReadConfig, ref)
	if err != nil {
		return nil, err
	}
	e, version, err := c.servers.find(ctx, who, ref.Namespace, name, ref.Version)
	if err != nil {
		return nil, err
	}
	s := &Server{Entry: e, Detail: e.Version(version)}
	s.Description, err = c.read(ctx, who, e, s.partKey(layout.Servers))
	if err == nil && s.Description == nil {
		err = s.damaged(layout.Servers)
	}
	useNamespace(s.Description, s.Namespace)
	return s, err
}

// useNamespace corrects a description that was cloned from another namespace. Its callers would otherwise get the
// instances of that one, such as staging in production.
func useNamespace(description Object, namespace string) {
	remote := description.Object("remoteServerConfig")
	ref := remote.Object("serviceRef")
	if ref != nil && ref.Text("namespaceId") != namespace {
		description.set("remoteServerConfig", remote.with("serviceRef", ref.with("namespaceId", namespace)))
	}
}

func (s *Server) partKey(group string) naming.ServiceKey {
	return layout.ServerPart(s.Namespace, group, s.Index.Text("id"), s.Detail.Text("version"))
}

func (s *Server) damaged(group string) error {
	return refuse(NoServerVersion, "the configuration %s of the MCP server %q is missing, or is not a JSON object: "+
		"roll it back, or release the version again", s.partKey(group), s.Name)
}

// Local reports whether callers start the server themselves.
func (s *Server) Local() bool { return isLocal(s.Description) }

func isLocal(description Object) bool {
	return strings.EqualFold(description.Text("protocol"), protocolStdio)
}

// optionalPart is a part of a version besides its description.
type optionalPart struct {
	group      string
	ref        string // the member of the description that has its data ID
	member     string // of [Catalog.ServerDetail]
	capability string
}

func optionalParts() [2]optionalPart {
	return [...]optionalPart{
		{layout.ServerTools, "toolsDescriptionRef", "toolSpec", "TOOL"},
		{layout.ServerResources, "resourceDescriptionRef", "resourceSpec", "RESOURCE"},
	}
}

// ServerDetail returns a version with its tools, its resources and its endpoints, in the form of Nacos.
func (c *Catalog) ServerDetail(ctx context.Context, who Caller, ref ServerRef) (Object, error) {
	s, err := c.Server(ctx, who, ref)
	if err != nil {
		return nil, err
	}
	detail := s.Description.without()
	for _, p := range optionalParts() {
		if !detail.has(p.ref) {
			continue
		}
		content, err := c.read(ctx, who, s.Entry, s.partKey(p.group))
		if content == nil {
			return nil, cmp.Or(err, s.damaged(p.group))
		}
		detail.set(p.member, content)
		delete(detail, p.ref)
	}
	detail.set("namespaceId", s.Namespace)
	detail["version"] = s.Detail["version"]
	detail.set("versionDetail", s.Detail)
	detail["allVersions"] = s.Index["versionDetails"]
	if !s.Local() {
		detail.set("backendEndpoints", s.Backends)
		detail.set("frontendEndpoints", s.Frontends)
	}
	return detail, nil
}
