package ai

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"net"
	"strconv"
	"strings"

	"rollcall/naming"
)

// Types of the endpoints in a description.
const (
	endpointRef     = "REF"     // the instances of a service
	endpointDirect  = "DIRECT"  // a fixed address
	endpointBackend = "BACKEND" // the backends, with another path
)

// Endpoint is an address of a server.
type Endpoint struct {
	Protocol string         `json:"protocol,omitempty"` // the scheme of its URL
	Address  string         `json:"address"`
	Port     int            `json:"port"`
	Path     string         `json:"path,omitempty"`
	Headers  jsontext.Value `json:"headers,omitzero"`
}

// URL returns the endpoint without the default port of its scheme.
func (e Endpoint) URL() string {
	scheme := "http"
	if strings.EqualFold(e.Protocol, "https") {
		scheme = "https"
	}
	host := strings.TrimSuffix(hostPort(e.Address, e.Port), ":"+strconv.Itoa(defaultPort(scheme)))
	if e.Path == "" {
		return scheme + "://" + host
	}
	return scheme + "://" + host + "/" + strings.TrimPrefix(e.Path, "/")
}

func hostPort(host string, port int) string {
	return net.JoinHostPort(naming.WithoutBrackets(host), strconv.Itoa(port))
}

func defaultPort(scheme string) int {
	if scheme == "http" {
		return 80
	}
	return 443
}

// Callable returns the endpoints that a client of MCP uses, and their transport in the words of the MCP registry.
// It returns none if they do not speak MCP.
func (s *Server) Callable() (endpoints []Endpoint, transport string) {
	endpoints = s.Frontends
	if len(endpoints) == 0 {
		endpoints = s.Backends
	}
	switch cmp.Or(s.Description.Text("frontProtocol"), s.Description.Text("protocol")) {
	case "mcp-streamable":
		return endpoints, "streamable-http"
	case "mcp-sse":
		return endpoints, "sse"
	}
	return nil, ""
}

// serviceRef names the service that has the endpoints of a server.
type serviceRef struct {
	Namespace string `json:"namespaceId"`
	Group     string `json:"groupName"`
	Name      string `json:"serviceName"`
	Protocol  string `json:"transportProtocol,omitempty"`
}

// key returns the service for a server in a namespace; zero if the reference is empty.
func (r serviceRef) key(namespace string) naming.ServiceKey {
	if r.Name == "" {
		return naming.ServiceKey{}
	}
	return naming.ServiceKey{
		Namespace: cmp.Or(r.Namespace, namespace), Group: cmp.Or(r.Group, naming.DefaultGroup), Name: r.Name,
	}
}

// Service returns the service of the backends; zero if there is none.
func (s *Server) Service() naming.ServiceKey {
	return member[serviceRef](s.Description.Object("remoteServerConfig"), "serviceRef").key(s.Namespace)
}

func (c *Catalog) addEndpoints(who Caller, s *Server) (err error) {
	if s.Local() {
		return nil
	}
	remote := s.Description.Object("remoteServerConfig")
	ref := member[serviceRef](remote, "serviceRef")
	backend := Endpoint{Protocol: ref.Protocol, Path: remote.Text("exportPath")}
	s.Backends, err = c.endpointsOf(who, ref.key(s.Namespace), backend)
	if err != nil {
		return err
	}
	for _, front := range remote.Objects("frontEndpointConfigList") {
		endpoints, err := c.frontends(who, s, front)
		if err != nil {
			return err
		}
		s.Frontends = append(s.Frontends, endpoints...)
	}
	return nil
}

// endpointsOf returns a copy of an endpoint for each instance of a service that is in traffic.
func (c *Catalog) endpointsOf(who Caller, svc naming.ServiceKey, e Endpoint) (endpoints []Endpoint, err error) {
	if svc.Name == "" {
		return nil, nil
	}
	instances, err := c.inTraffic(who, svc)
	for _, i := range instances {
		e.Address = i.IP
		e.Port = i.Port
		endpoints = append(endpoints, e)
	}
	return endpoints, err
}

// frontends returns the endpoints of one element of frontEndpointConfigList.
func (c *Catalog) frontends(who Caller, s *Server, front Object) (endpoints []Endpoint, err error) {
	e := Endpoint{Protocol: front.Text("protocol"), Path: front.Text("path")}
	if front.has("headers") {
		e.Headers = front["headers"]
	}
	switch front.Text("endpointType") {
	case endpointRef:
		return c.endpointsOf(who, member[serviceRef](front, "endpointData").key(s.Namespace), e)
	case endpointDirect:
		e.Address, e.Port = splitAddress(front.Text("endpointData"), defaultPort(e.Protocol))
		return []Endpoint{e}, nil
	case endpointBackend:
		for _, backend := range s.Backends {
			backend.Path = e.Path
			backend.Headers = e.Headers
			endpoints = append(endpoints, backend)
		}
	}
	return endpoints, nil
}

// splitAddress reads a host with an optional port.
func splitAddress(address string, defaultPort int) (host string, port int) {
	host, number, err := net.SplitHostPort(address)
	if err == nil {
		port, err = naming.ParsePort(number)
	}
	if err != nil {
		return address, defaultPort
	}
	return host, port
}

// ServiceOf returns the service in which the endpoints of a server register.
func (c *Catalog) ServiceOf(ctx context.Context, who Caller, ref ServerRef) (naming.ServiceKey, error) {
	s, err := c.describeServer(ctx, who, ref)
	if err != nil {
		return naming.ServiceKey{}, err
	}
	svc := s.Service()
	if s.Description.Text("protocol") == "http" { // its backends do not speak MCP, so the endpoints are its gateways
		svc = s.gatewayService()
	}
	if svc.Name == "" {
		return svc, refuse(NoService, "the MCP server %q refers to no service, so it can have no endpoints: "+
			"release it with the protocol mcp-streamable or mcp-sse", s.Name)
	}
	return svc, nil
}

// gatewayService returns the first service among the frontends; zero if there is none.
func (s *Server) gatewayService() naming.ServiceKey {
	for _, front := range s.Description.Object("remoteServerConfig").Objects("frontEndpointConfigList") {
		if front.Text("endpointType") == endpointRef {
			return member[serviceRef](front, "endpointData").key(s.Namespace)
		}
	}
	return naming.ServiceKey{}
}

// NewEndpoint returns the ephemeral instance of an endpoint.
func NewEndpoint(address string, port int) (*naming.Registration, error) {
	if port < 1 || port > 65535 {
		return nil, invalid("port", "is %d: it must be between 1 and 65535", port)
	}
	if naming.CheckIP(address) != nil {
		return nil, invalid("address", "is %q: it must be an IP address or a host name, without a port", naming.Clip(address))
	}
	i := naming.NewRegistration(address, port)
	return &i, nil
}
