package ai

import (
	"context"
	"slices"
	"strings"
	"time"

	"rollcall/consistency"
	"rollcall/internal/ai/layout"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

// Registry is the part of registry.Registry that the catalog calls.
type Registry interface {
	List(svc naming.ServiceKey, f naming.Filter, age time.Duration) (*naming.ServiceInfo, error)
	Service(svc naming.ServiceKey) (naming.Service, bool)
	CreateService(ctx context.Context, svc naming.ServiceKey, s naming.Settings) error
	DeleteService(ctx context.Context, svc naming.ServiceKey) error
	UpdateCluster(ctx context.Context, svc naming.ServiceKey, name string, c naming.Cluster, tls naming.TLSChoice) error
	RegisterAddress(ctx context.Context, svc naming.ServiceKey, i *naming.Registration) error
	DeregisterAddress(ctx context.Context, svc naming.ServiceKey, ephemeral bool, k naming.InstanceKey) error
}

// Catalog has the MCP servers and the agents. Safe for concurrent use.
type Catalog struct {
	configs         *appconfig.Store
	registry        Registry
	servers, agents *indexes
}

// New returns a catalog. Register Changed with the records before they start.
func New(configs *appconfig.Store, registry Registry) *Catalog {
	return &Catalog{
		configs: configs, registry: registry,
		servers: &indexes{configs: configs, kind: serverKind{}},
		agents:  &indexes{configs: configs, kind: agentKind{}},
	}
}

// Changed is a listener of the records. It runs on the goroutine of the state machine, so it only notes the name.
func (c *Catalog) Changed(e consistency.ServiceChanged) {
	k, concerned := appconfig.ChangedKey(e)
	if !concerned {
		return
	}
	c.servers.changed(k)
	c.agents.changed(k)
}

// Reload makes the next call read all indexes again. Call it when their key may have changed.
func (c *Catalog) Reload() {
	c.servers.changed(naming.ServiceKey{})
	c.agents.changed(naming.ServiceKey{})
}

// Pass checks the permissions of a request; see [access.Pass].
type Pass interface {
	Caller() *access.Caller
	Has(p access.Permission, k naming.ServiceKey) bool
	Require(p access.Permission, k naming.ServiceKey) error
}

// Caller is the origin of a request.
type Caller struct {
	Pass   Pass
	Author appconfig.Write // of the changes
	// Polled receives each list whose instances the caller gets, so that a drain waits for its next query.
	// It is nil for a caller that calls no instance.
	Polled func(*naming.ServiceInfo)
}

// may reports whether the caller has a permission for a configuration of the server or the agent with a name.
func (who Caller) may(p access.Permission, k naming.ServiceKey, name string) bool {
	return who.Pass.Has(p, k) || who.Pass.Has(p, layout.Subject(k.Namespace, name))
}

// require is may with an error, which suggests the rule for the name.
func (who Caller) require(p access.Permission, k naming.ServiceKey, name string) error {
	if who.Pass.Caller().May(p, k) { // a refusal that is only observed must still be reported
		return nil
	}
	return who.Pass.Require(p, layout.Subject(k.Namespace, name))
}

// Query selects servers or agents.
type Query struct {
	Namespace string // empty: all
	Name      string // empty: all
	Partial   bool   // Name may be any part of the name, in either case, with * for any text
}

// Servers returns the servers that the caller may read, sorted by namespace and name. Do not modify the result.
func (c *Catalog) Servers(ctx context.Context, who Caller, q Query) ([]*Entry, error) {
	return c.servers.list(ctx, who, q)
}

// Agents is [Catalog.Servers] for agents.
func (c *Catalog) Agents(ctx context.Context, who Caller, q Query) ([]*Entry, error) {
	return c.agents.list(ctx, who, q)
}

func (x *indexes) list(ctx context.Context, who Caller, q Query) ([]*Entry, error) {
	all, err := x.current(ctx)
	if err != nil {
		return nil, err
	}
	group := naming.ServiceKey{Namespace: "*", Group: x.kind.group(), Name: "*"}
	if q.Namespace != "" {
		all = inNamespace(all, q.Namespace)
		group.Namespace = q.Namespace
	}
	if q.Name == "" && who.Pass.Has(access.ReadConfig, group) { // a page then costs what it holds
		return all, nil
	}
	pattern := "*" + strings.ToLower(q.Name) + "*"
	return slices.DeleteFunc(slices.Clone(all), func(e *Entry) bool {
		named := q.Name == "" || q.Name == e.Name
		resembles := q.Partial && naming.Matches(pattern, strings.ToLower(e.Name))
		selected := named || resembles
		return !selected || !who.may(access.ReadConfig, e.key, e.Name)
	}), nil
}

// read returns a part; nil if it does not exist, or if somebody has replaced it with another text than a JSON object.
func (c *Catalog) read(ctx context.Context, who Caller, e *Entry, k naming.ServiceKey) (Object, error) {
	if err := who.require(access.ReadConfig, k, e.Name); err != nil {
		return nil, err
	}
	return c.stored(ctx, k)
}

// stored is read without the check of the permission.
func (c *Catalog) stored(ctx context.Context, k naming.ServiceKey) (Object, error) {
	v, err := c.configs.GetCached(ctx, k)
	if v == nil {
		return nil, err
	}
	return parseStored(v.Content), nil
}

func parseStored(content string) Object {
	o, _ := ParseObject("", []byte(content)) // see read
	return o
}

// inTraffic returns the instances of a service that callers may use.
func (c *Catalog) inTraffic(who Caller, svc naming.ServiceKey) ([]*naming.Registration, error) {
	if err := who.Pass.Require(access.ReadService, svc); err != nil {
		return nil, err
	}
	list, err := c.registry.List(svc, naming.Filter{HealthyOnly: true}, 0)
	if err != nil {
		return nil, err
	}
	if who.Polled != nil {
		who.Polled(list)
	}
	// An endpoint has no weight, so its caller could not leave these out as the SDKs do.
	return slices.DeleteFunc(slices.Clone(list.Hosts), func(i *naming.Registration) bool { return i.Weight == 0 }), nil
}

func now() string { return time.Now().UTC().Format(time.RFC3339) }
