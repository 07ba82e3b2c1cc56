package published

import (
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/ai/layout"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

// Reader reads the configurations of one namespace. Call List first, and not concurrently with other methods, which
// describe the last list.
type Reader struct {
	*admin.NacosReader
	client    *admin.Client
	api       *nacos.Client
	namespace string

	descriptions map[naming.ServiceKey]description // so that a list reads only those that have changed
	last         selection
}

// stamps has configurations, each with a text that changes with its content.
type stamps = map[naming.ServiceKey]string

// selection is the result of a list.
type selection struct {
	stored    stamps                     // without the internal ones
	listed    stamps                     // what is published
	parts     map[naming.ServiceKey]bool // of servers and agents, whether they are listed or withheld
	agents    map[naming.ServiceKey]agentPart
	services  map[naming.ServiceKey]bool // of the withheld versions of servers
	skipped   []string                   // how the data IDs of the servers and agents begin that Nacos fails to read
	omissions []Omission
	ofNacos   bool // there are parts, and the server is not Rollcall
	undecided bool // Nacos has not told which parts are published
}

// NewReader returns a reader for a namespace.
func NewReader(client *admin.Client, namespace string) *Reader {
	return &Reader{
		NacosReader: client.NacosReader(namespace), client: client, api: nacos.New(client.CallNacos),
		namespace: namespace,
	}
}

// InGroup returns a reader whose List has only one group, which must not be one of package layout.
func (r *Reader) InGroup(group string) *Reader {
	return &Reader{NacosReader: r.NacosReader.InGroup(group), client: r.client, api: r.api, namespace: r.namespace}
}

// List returns the published configurations, each with a stamp that changes with its content.
func (r *Reader) List(ctx context.Context) (map[naming.ServiceKey]string, error) {
	stored, err := r.NacosReader.List(ctx)
	if err != nil {
		return nil, err
	}
	s := selection{stored: stored, omissions: unservedResources(stored)}
	maps.DeleteFunc(stored, func(k naming.ServiceKey, _ string) bool { return isInternal(k) })
	s.listed = maps.Clone(stored)
	s.parts = partsOf(stored)
	s.ofNacos = len(s.parts) > 0 && !r.IsRollcall(ctx)
	if s.ofNacos {
		err = r.withhold(ctx, &s)
	}
	if _, unanswered := errors.AsType[*url.Error](err); unanswered {
		return nil, err
	}
	if err != nil {
		s.giveUp(err)
	}
	r.last = s
	return maps.Clone(s.listed), nil
}

// IsRollcall reports whether the server has answered as a node of Rollcall, which would report a call of the API of
// Nacos 3.3 as a problem.
func (r *Reader) IsRollcall(ctx context.Context) bool {
	_, err := r.client.All(ctx, endpoint.ListNamespaces, api.Page{})
	_, refused := errors.AsType[*api.Error](err)
	return err == nil || refused
}

// HasLifecycle reports whether the server is Nacos 3.3 or later, which ignores the servers and agents that are
// written as configurations.
func (r *Reader) HasLifecycle(ctx context.Context) (bool, error) {
	if r.IsRollcall(ctx) {
		return false, nil
	}
	_, err := r.api.Agents(ctx, r.namespace)
	if errors.Is(err, errors.ErrUnsupported) {
		return false, nil
	}
	return err == nil, err
}

// withhold limits the parts of a list to those that Nacos serves to all.
func (r *Reader) withhold(ctx context.Context, s *selection) error {
	agents, err := r.api.Agents(ctx, r.namespace)
	if errors.Is(err, errors.ErrUnsupported) && !s.hasConvertedAgents() {
		return nil
	}
	if err != nil {
		return err
	}
	s.unlistParts()
	if err := r.listServers(ctx, s); err != nil {
		return err
	}
	return r.listAgents(ctx, s, agents)
}

func (s *selection) unlistParts() {
	maps.DeleteFunc(s.listed, func(k naming.ServiceKey, _ string) bool { return s.parts[k] })
}

func (s *selection) giveUp(err error) {
	s.unlistParts()
	s.undecided = true
	s.omit(Omission{
		Name: "MCP servers and agents", Text: "Nacos does not tell which are published: " + err.Error(),
		Fix: "use a Nacos user that may read all AI resources, and try again", Obstacle: true,
	})
}

// Read returns a configuration. The result has no content if it does not exist, or is withheld.
func (r *Reader) Read(ctx context.Context, k naming.ServiceKey) (admin.NacosConfig, error) {
	if r.Withholds(k) {
		return admin.NacosConfig{}, nil
	}
	if part, made := r.last.agents[k]; made {
		return r.readAgent(ctx, k, part)
	}
	return r.NacosReader.Read(ctx, k)
}

// Lists reports whether the last list has a configuration.
func (r *Reader) Lists(k naming.ServiceKey) bool {
	_, listed := r.last.listed[k]
	return listed
}

// ReadListed returns the content of a configuration; empty if the last list lacks it.
func (r *Reader) ReadListed(ctx context.Context, k naming.ServiceKey) (string, error) {
	if !r.Lists(k) {
		return "", nil
	}
	c, err := r.Read(ctx, k)
	return c.Content, err
}

// IsComplete reports whether the last list knows of each MCP server and agent whether it is published.
func (r *Reader) IsComplete() bool {
	return r.last.stored != nil && !r.last.undecided && len(r.last.skipped) == 0
}

// HasAIRules reports whether the last list has servers or agents of Nacos 3.3, whose API takes no rules for
// configurations.
func (r *Reader) HasAIRules() bool { return r.last.agents != nil }

// IsPart reports whether a configuration belongs to an MCP server or an agent. Only a list shows its changes.
func (r *Reader) IsPart(k naming.ServiceKey) bool { return r.last.parts[k] }

// IsIndexOfNacos reports whether a configuration lists the versions of an MCP server or an agent of a Nacos server.
func (r *Reader) IsIndexOfNacos(k naming.ServiceKey) bool {
	return r.last.ofNacos && r.IsPart(k) && isIndex(k)
}

// Withholds reports whether the server has a part, and does not publish it.
func (r *Reader) Withholds(k naming.ServiceKey) bool {
	return r.last.parts[k] && !r.Lists(k)
}

// Skips reports whether a configuration must be neither copied nor removed.
func (r *Reader) Skips(k naming.ServiceKey) bool {
	_, stored := r.last.stored[k]
	mayBeAgent := !stored && (k.Group == layout.AgentIndexes || k.Group == layout.AgentCards)
	mayBePart := r.last.parts[k] || mayBeAgent
	begins := func(prefix string) bool { return strings.HasPrefix(k.Name+"-", prefix+"-") }
	isSkipped := MayBePart(k) && !r.Lists(k) && slices.ContainsFunc(r.last.skipped, begins)
	return isInternal(k) || isSkipped || (r.last.undecided && mayBePart)
}

// Unpublished returns a function that selects the services with the fixed addresses of those versions of MCP servers
// that are not known to be published. It is safe for concurrent use, and later lists do not change it.
func (r *Reader) Unpublished() func(naming.ServiceKey) bool {
	services := r.last.services
	isUnknown := r.last.undecided || r.last.stored == nil
	return func(k naming.ServiceKey) bool { return services[k] || (isUnknown && k.Group == layout.ServerEndpoints) }
}

// The steps in which configurations are copied, so that an index never lists a version whose parts are missing.
const (
	stepOthers = iota
	stepIndexes
	stepRemovedParts
	// Steps is the number of results of [Reader.Step].
	Steps
)

// Step returns when a configuration is copied: after all with a lower result.
func (r *Reader) Step(k naming.ServiceKey) int {
	switch _, listed := r.last.listed[k]; {
	case isIndex(k):
		return stepIndexes
	case !listed && (isServerPart(k) || k.Group == layout.AgentCards):
		return stepRemovedParts
	}
	return stepOthers
}
