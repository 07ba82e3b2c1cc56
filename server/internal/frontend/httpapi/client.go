package httpapi

import (
	"slices"
	"strconv"
	"strings"

	"rollcall/naming"
	"rollcall/push"
)

// clientID returns Nacos's id of a client without a connection.
func clientID(address string, ephemeral bool) string {
	return address + "#" + strconv.FormatBool(ephemeral)
}

// nacosID returns Nacos's id of a client of the registry.
func nacosID(c naming.Client) string {
	if c.Connection {
		return c.ID
	}
	return clientID(c.ID, c.Ephemeral)
}

// nacosClients gives clients of the registry the ids of Nacos, and sorts them by these.
func nacosClients(all []naming.Client) []naming.Client {
	for n, c := range all {
		all[n].ID = nacosID(c)
	}
	slices.SortFunc(all, func(a, b naming.Client) int { return strings.Compare(a.ID, b.ID) })
	return all
}

// clients returns the ids of all clients: those of the registry and the UDP subscribers.
func (s *Server) clients(q *request) (any, error) {
	if err := q.pass.RequireLists(); err != nil {
		return nil, err
	}
	ids := []string{}
	seen := make(map[string]bool)
	for _, c := range append(nacosClients(q.registry.Clients()), s.udp.list()...) {
		if !seen[c.ID] {
			ids = append(ids, c.ID)
		}
		seen[c.ID] = true
	}
	return ids, nil
}

// namedClient returns the client that a request names.
func (s *Server) namedClient(q *request) (naming.Client, error) {
	id := q.Text("clientId", "")
	c, known := naming.Client{}, false
	named := slices.DeleteFunc(q.registry.Clients(), func(c naming.Client) bool { return nacosID(c) != id })
	for n := range named {
		named[n].Updated = q.registry.LastContact(named[n])
	}
	for _, u := range append(nacosClients(named), s.udp.list()...) { // a client can publish and subscribe
		if u.ID == id && (!known || c.Updated.Before(u.Updated)) {
			c, known = u, true
		}
	}
	if !known {
		return c, &naming.InvalidError{Fault: naming.FaultResourceUnknown, Field: "clientId", Text: "clientId [ " + naming.Clip(id) + " ] not exist"}
	}
	return c, nil
}

func (s *Server) client(q *request) (any, error) {
	c, err := s.namedClient(q)
	if err != nil {
		return nil, err
	}
	kind := "ipPort"
	if c.Connection {
		kind = "connection"
	}
	fields := []any{"clientId", c.ID, "ephemeral", c.Ephemeral, "lastUpdatedTime", max(c.Updated.UnixMilli(), 0), "clientType", kind}
	port := any(c.Port)
	if !q.isV3() {
		port = strconv.Itoa(c.Port)
	}
	switch {
	case c.Connection:
		fields = append(fields, "connectType", "GRPC", "appName", c.App, "version", c.Agent, "clientIp", c.IP)
	case q.isV3():
		fields, port = append(fields, "connectType", nil, "appName", nil, "version", nil, "clientIp", nil), 0
	default:
		fields = append(fields, "clientIp", c.IP)
	}
	return object(append(fields, "clientPort", port)...), nil
}

// published lists the instances that a client registered.
func (s *Server) published(q *request) (any, error) {
	if err := q.pass.RequireLists(); err != nil {
		return nil, err
	}
	c, err := s.namedClient(q)
	id := strings.TrimSuffix(c.ID, clientID("", c.Ephemeral))
	return array(q.registry.PublishedBy(id, c.Ephemeral), func(p naming.Published) raw {
		if q.isV3() {
			return serviceOfClient(p.Service, publisherJSON("", p.Instance), nil)
		}
		return object("namespace", p.Service.Namespace, "group", p.Service.Group, "serviceName", p.Service.Name,
			"registeredInstance", object("ip", p.Instance.IP, "port", p.Instance.Port, "cluster", p.Instance.Cluster))
	}), err
}

// subscribed lists the services that a client subscribes to.
func (s *Server) subscribed(q *request) (any, error) {
	c, err := s.namedClient(q)
	services, subscriber := s.udp.engine.SubscribedBy(c.ID)
	return array(services, func(k naming.ServiceKey) raw {
		if q.isV3() {
			return serviceOfClient(k, nil, subscriberJSON("", subscriber))
		}
		return object("namespace", k.Namespace, "group", k.Group, "serviceName", k.Name,
			"subscriberInfo", object("app", subscriber.App, "agent", subscriber.Agent, "addr", clientAddress(subscriber)))
	}), err
}

func serviceOfClient(k naming.ServiceKey, publisher, subscriber any) raw {
	return object("namespaceId", k.Namespace, "groupName", k.Group, "serviceName", k.Name, "publisherInfo", publisher, "subscriberInfo", subscriber)
}

func publisherJSON(id string, i *naming.Registration) raw {
	return object("clientId", nullable(id), "ip", i.IP, "port", i.Port, "clusterName", i.Cluster)
}

func subscriberJSON(id string, c push.Client) raw {
	return object("clientId", nullable(id), "appName", c.App, "agent", c.Agent, "address", clientAddress(c))
}

// clientAddress is the address of a subscriber for operators: over gRPC its IP only.
func clientAddress(c push.Client) string {
	if c.Port == 0 {
		return c.IP
	}
	return naming.Address(c.IP, c.Port)
}

// serviceAndAddress reads the service and the optional address of a search for its clients.
func (q *request) serviceAndAddress() (svc naming.ServiceKey, ip string, port int, err error) {
	if svc, err = q.service(); err != nil {
		return svc, "", 0, err
	}
	if text := q.Text("port", ""); text != "" {
		if port, err = naming.ParsePort(text); err != nil {
			return svc, "", 0, err
		}
	}
	if ip = q.Text("ip", ""); ip != "" {
		ip, err = naming.RegisteredIP(q.registry, svc, ip, port)
	}
	return svc, ip, port, err
}

// publishers lists the clients that register an address in a service. In v3 a missing address
// selects all; in v2 it selects none.
func (s *Server) publishers(q *request) (any, error) {
	if err := q.pass.RequireLists(); err != nil {
		return nil, err
	}
	svc, ip, port, err := q.serviceAndAddress()
	if err != nil {
		return nil, err
	}
	ephemeral, err := q.Boolean("ephemeral", true)
	if err != nil {
		return nil, err
	}
	list := slices.DeleteFunc(q.registry.Publishers(svc), func(p naming.Published) bool {
		if q.isV3() {
			return ip != "" && p.Instance.IP != ip || port != 0 && p.Instance.Port != port
		}
		return p.Instance.IP != ip || p.Instance.Port != port || p.Instance.Ephemeral != ephemeral
	})
	return array(list, func(p naming.Published) raw {
		if p.Client == p.Instance.Key().Address() {
			p.Client = clientID(p.Client, p.Instance.Ephemeral)
		}
		if q.isV3() {
			return publisherJSON(p.Client, p.Instance)
		}
		return object("ip", p.Instance.IP, "port", p.Instance.Port, "cluster", p.Instance.Cluster, "clientId", p.Client)
	}), nil
}

// subscribingClients lists the clients that subscribe to a service, sorted by id.
func (s *Server) subscribingClients(q *request) (any, error) {
	svc, ip, port, err := q.serviceAndAddress()
	if err != nil {
		return nil, err
	}
	if _, err := q.Boolean("ephemeral", true); err != nil {
		return nil, err
	}
	all := slices.DeleteFunc(s.udp.engine.Subscribers(svc), func(p push.Subscription) bool {
		return ip != "" && p.IP != ip || port != 0 && p.Port != port
	})
	slices.SortFunc(all, func(a, b push.Subscription) int { return strings.Compare(a.ID, b.ID) })
	all = slices.CompactFunc(all, func(a, b push.Subscription) bool { return a.ID == b.ID })
	return array(all, func(p push.Subscription) raw {
		if q.isV3() {
			return subscriberJSON(p.ID, p.Client)
		}
		return object("clientId", p.ID, "ip", p.IP, "port", p.Port)
	}), nil
}

// owner names the node that owns the instances of a client.
func (s *Server) owner(q *request) (any, error) {
	k, err := q.instanceKey(naming.ServiceKey{})
	return object("responsibleServer", q.registry.Responsible(k.IP, k.Port)), err
}
