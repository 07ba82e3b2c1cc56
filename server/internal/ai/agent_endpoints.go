package ai

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"rollcall/internal/ai/layout"
	"rollcall/naming"
)

// AgentEndpoint is an address at which a version of an agent runs.
type AgentEndpoint struct {
	Version, Address                   string
	Port                               int
	Protocol, Path, Query              string // parts of its URL
	TLS                                bool
	Transport, ProtocolVersion, Tenant string
}

// metaKey returns the key under which the metadata of an instance has a field of its endpoint.
func metaKey(field string) string { return "__nacos.agent.endpoint." + field + "__" }

// AgentInstances returns the service and the instances of some endpoints of one version. They may precede its card.
func AgentInstances(
	namespace, name string, endpoints []AgentEndpoint,
) (svc naming.ServiceKey, instances []*naming.Registration, err error) {
	if len(endpoints) == 0 {
		return svc, nil, missing("endpoint")
	}
	version := endpoints[0].Version
	if err := cmp.Or(checkNewAgentName("agentName", name), versionRule.check("endpoint.version", version)); err != nil {
		return svc, nil, err
	}
	for _, e := range endpoints {
		if e.Version != version {
			return svc, nil, invalid("endpoint.version", "is %q and %q: send the endpoints of each version in their own request",
				version, naming.Clip(e.Version))
		}
		i, err := NewEndpoint(e.Address, e.Port)
		if err != nil {
			return svc, nil, err
		}
		i.Metadata = naming.MetadataOf(map[string]string{
			metaKey("protocol"): cmp.Or(e.Protocol, "HTTP"), metaKey("path"): e.Path, metaKey("query"): e.Query,
			metaKey("supportTls"): strconv.FormatBool(e.TLS), metaKey("transport"): cmp.Or(e.Transport, "JSONRPC"),
			metaKey("protocolVersion"): e.ProtocolVersion, metaKey("tenant"): e.Tenant,
		})
		instances = append(instances, i)
	}
	return layout.AgentService(namespace, name, version), instances, nil
}

// useEndpoints replaces the addresses of a card with those of some instances, unless there are none.
func useEndpoints(card Object, instances []*naming.Registration) {
	if len(instances) == 0 {
		return
	}
	declared := agentInterface{Binding: card.Text("preferredTransport"), Version: card.Text("protocolVersion")}
	all := make([]agentInterface, len(instances))
	for n, i := range instances {
		all[n] = interfaceOf(i, declared)
	}
	preferred := slices.DeleteFunc(slices.Clone(all), func(i agentInterface) bool {
		return !strings.EqualFold(i.Binding, declared.Binding)
	})
	if len(preferred) == 0 {
		preferred = all
	}
	// Most clients call only the preferred address, so this choice balances their load.
	setInterfaces(card, all, preferred[rand.IntN(len(preferred))], all)
}

func interfaceOf(i *naming.Registration, declared agentInterface) agentInterface {
	field := func(name string) string { return i.Metadata.Get(metaKey(name)) }
	scheme := cmp.Or(field("protocol"), "http")
	if strings.EqualFold(scheme, "http") {
		scheme = "http"
		if field("supportTls") == "true" {
			scheme = "https"
		}
	}
	url := scheme + "://" + hostPort(i.IP, i.Port)
	if field("path") != "" {
		url += "/" + strings.TrimPrefix(field("path"), "/")
	}
	if field("query") != "" {
		url += "?" + field("query")
	}
	transport := cmp.Or(field("transport"), declared.Binding)
	return agentInterface{
		URL: url, Transport: transport, Binding: transport, Tenant: new(field("tenant")),
		Version: cmp.Or(field("protocolVersion"), declared.Version),
	}
}
