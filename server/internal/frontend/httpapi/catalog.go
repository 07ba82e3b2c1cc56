package httpapi

import (
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/access"
	"rollcall/server/internal/service/registry"
)

// findInCatalog is find with the error of the catalog.
func (q *request) findInCatalog(svc naming.ServiceKey) (naming.Service, error) {
	in, ok := q.registry.Service(svc)
	if !ok {
		return in, catalogUnknown("serviceName", "service "+svc.Grouped())
	}
	return in, nil
}

// summarizeInCatalog is findInCatalog for the summary.
func (q *request) summarizeInCatalog(svc naming.ServiceKey) (*registry.Summary, error) {
	in, ok := q.registry.Summary(svc)
	if !ok {
		return nil, catalogUnknown("serviceName", "service "+svc.Grouped())
	}
	return in, nil
}

func catalogUnknown(field, what string) error {
	return &naming.InvalidError{Fault: naming.FaultCatalogUnknown, Field: field, Text: what + " is not found!"}
}

func (s *Server) catalogService(q *request) (any, error) {
	if q.Text("serviceName", "") == "" {
		return nil, catalogUnknown("serviceName", "service @@")
	}
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	in, err := q.summarizeInCatalog(svc)
	if err != nil {
		return nil, err
	}
	clusters := array(in.Clusters, func(cluster registry.ClusterSummary) raw {
		c := cluster.Settings
		return object("serviceName", svc.Grouped(), "name", cluster.Name, "healthChecker", checkerJSON(c.Checker),
			"defaultPort", 80, "defaultCheckPort", c.CheckPort, "useIPPort4Check", c.UseInstancePort, "metadata", c.Metadata)
	})
	return object("service", object(append([]any{"name", svc.Name, "groupName", svc.Group}, settingsFields(in.Settings)...)...), "clusters", clusters), nil
}

// catalogInstances returns a page of the instances of one cluster.
func (s *Server) catalogInstances(q *request) (any, error) {
	no, size, err := q.page(0)
	if err != nil {
		return nil, err
	}
	svc, list, err := s.instancesOfCluster(q)
	return object("list", raw(wire.AppendInstances(nil, paged(list, no, size), svc)), "count", len(list)), err
}

// instancesOfCluster returns the instances of the cluster that a request names, or else of all
// clusters, as operators see them. The list is shared.
func (s *Server) instancesOfCluster(q *request) (svc naming.ServiceKey, list []*naming.Registration, err error) {
	if svc, err = q.service(); err != nil {
		return svc, nil, err
	}
	cluster := q.Text("clusterName", "")
	if err = naming.CheckClusters(cluster); err != nil {
		return svc, nil, err
	}
	in, err := q.summarizeInCatalog(svc)
	if err != nil {
		return svc, nil, err
	}
	if cluster == "" {
		return svc, in.Effective, nil
	}
	found, exists := in.Cluster(cluster)
	if !exists {
		err = catalogUnknown("clusterName", "cluster "+cluster)
	}
	return svc, found.Effective, err
}

// catalogInstancesV2 returns a page of the instances of all clusters.
func (s *Server) catalogInstancesV2(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	no, size, err := q.page(0)
	if err != nil {
		return nil, err
	}
	in, _ := q.registry.Summary(svc)
	list := in.Effective
	for _, name := range [...]string{"healthyOnly", "enabledOnly"} {
		if q.Word(name) == "" {
			continue
		}
		want, err := q.Boolean(name, false)
		if err != nil {
			return nil, err
		}
		list = slices.DeleteFunc(slices.Clone(list), func(i *naming.Registration) bool {
			if name == "healthyOnly" {
				return i.Healthy != want
			}
			return i.Enabled != want
		})
	}
	if page := paged(list, no, size); len(page) > 0 {
		return object("instances", raw(wire.AppendInstances(nil, page, svc)), "count", len(list)), nil
	}
	return object("count", len(list)), nil
}

// clusterInstances lists the instances of a service or of one cluster in v3.
func (s *Server) clusterInstances(q *request) (any, error) {
	svc, list, err := s.instancesV3(q)
	return raw(wire.AppendInstances(nil, list, svc)), err
}

func (s *Server) clusterInstancesPage(q *request) (any, error) {
	svc, list, err := s.instancesV3(q)
	if err != nil {
		return nil, err
	}
	return pageV3(q, list, func(i *naming.Registration) raw { return wire.AppendInstance(nil, i, svc) })
}

func (s *Server) instancesV3(q *request) (naming.ServiceKey, []*naming.Registration, error) {
	healthyOnly, err := q.Boolean("healthyOnly", false)
	if err != nil {
		return naming.ServiceKey{}, nil, err
	}
	svc, list, err := s.instancesOfCluster(q)
	if healthyOnly {
		list = slices.DeleteFunc(slices.Clone(list), func(i *naming.Registration) bool { return !i.Healthy })
	}
	return svc, list, err
}

// search reads the search for services of a request. A text that no name can contain finds nothing.
func (q *request) search(notEmpty string) (search naming.Search, withInstances bool, err error) {
	search = naming.Search{Namespace: q.Text("namespaceId", naming.DefaultNamespace), Name: q.Word("serviceNameParam"), Group: q.Word("groupNameParam")}
	if err = naming.CheckNamespace(search.Namespace); err != nil {
		return search, false, err
	}
	search.Visible = q.pass.VisibleIn(search.Namespace, "")
	if search.NotEmpty, err = q.Boolean(notEmpty, false); err != nil {
		return search, false, err
	}
	withInstances, err = q.Boolean("withInstances", false)
	return search, withInstances, err
}

// catalogServices returns a page of v1 of the services that match a search.
func (s *Server) catalogServices(q *request) (any, error) {
	no, size, err := q.page(defaultPageV1)
	if err != nil {
		return nil, err
	}
	search, withInstances, err := q.search("hasIpCount")
	if err != nil {
		return nil, err
	}
	keys, count := q.registry.SearchPage(search, no, size)
	if withInstances {
		return array(keys, q.serviceWithInstancesV1), nil
	}
	return object("count", count, "serviceList", array(keys, q.summary)), nil
}

// catalogPage returns a page of v3 of the services that match a search.
func (s *Server) catalogPage(q *request) (any, error) {
	search, withInstances, err := q.search("ignoreEmptyService")
	if err != nil {
		return nil, err
	}
	no, size, err := q.pageV3()
	if err != nil {
		return nil, err
	}
	element := q.summary
	if withInstances {
		element = q.serviceWithInstances
	}
	keys, count := q.registry.SearchPage(search, no, size)
	return encodePageV3(array(keys, element), int64(count), no, size), nil
}

// summary encodes one line of the search for services.
func (q *request) summary(k naming.ServiceKey) raw {
	in, _ := q.registry.Summary(k)
	threshold := 0.0
	if in.Settings != nil {
		threshold = in.Settings.ProtectThreshold
	}
	all := len(in.Effective)
	protected := all > 0 && float64(in.Healthy)/float64(all) <= threshold
	return object("name", k.Name, "groupName", k.Group, "clusterCount", len(in.Clusters), "ipCount", all,
		"healthyInstanceCount", in.Healthy, "triggerFlag", strconv.FormatBool(protected))
}

// serviceWithInstances encodes a service of v3 with its settings and its instances.
func (q *request) serviceWithInstances(k naming.ServiceKey) raw {
	in, _ := q.registry.Service(k)
	in.Key = k // it may have been removed meanwhile
	hosts := make(map[string][]*naming.Registration)
	for _, i := range in.Effective() {
		hosts[i.Cluster] = append(hosts[i.Cluster], i)
	}
	return serviceJSON(&in, true, hosts)
}

// serviceWithInstancesV1 encodes a service with its instances. Nacos leaves many fields null.
func (q *request) serviceWithInstancesV1(k naming.ServiceKey) raw {
	in, _ := q.registry.Service(k)
	var clusters []any
	for rest := in.Effective(); len(rest) > 0; {
		n := slices.IndexFunc(rest, func(i *naming.Registration) bool { return i.Cluster != rest[0].Cluster })
		if n < 0 {
			n = len(rest)
		}
		hosts := array(rest[:n], func(i *naming.Registration) raw {
			return object("valid", i.Healthy, "metadata", i.Metadata, "port", i.Port, "ip", i.IP, "weight", i.Weight, "enabled", i.Enabled)
		})
		clusters = append(clusters, rest[0].Cluster, object("clusterName", nil, "healthChecker", nil, "metadata", nil, "hosts", hosts))
		rest = rest[n:]
	}
	own := in.Settings
	if own == nil {
		own = new(naming.Settings)
	}
	return object("namespace", nil, "serviceName", k.Name, "groupName", k.Group, "clusterMap", object(clusters...),
		"metadata", own.Metadata, "protectThreshold", own.ProtectThreshold, "selector", nil, "ephemeral", nil)
}

func (s *Server) subscribersV1(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	no, _ := q.Integer("pageNo", 1) // as in Nacos, a page without numbers is empty
	size, _ := q.Integer("pageSize", 1000)
	everywhere, err := q.Boolean("aggregation", true)
	if err != nil {
		return nil, err
	}
	all := s.subscribers(q, svc, everywhere)
	return object("count", len(all), "subscribers", array(paged(all, max(no, 1), size), func(p push.Subscription) raw {
		return object("addrStr", clientAddress(p.Client), "agent", p.Agent, "app", p.App, "ip", p.IP, "port", p.Port,
			"namespaceId", svc.Namespace, "serviceName", svc.Grouped(), "cluster", p.Clusters)
	})), nil
}

func (s *Server) subscribersV3(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	everywhere, err := q.Boolean("aggregation", true)
	if err != nil {
		return nil, err
	}
	return pageV3(q, s.subscribers(q, svc, everywhere), func(p push.Subscription) raw {
		return object("namespaceId", svc.Namespace, "groupName", svc.Group, "serviceName", svc.Name, "ip", p.IP, "port", p.Port,
			"agent", p.Agent, "appName", p.App, "address", naming.Address(p.IP, p.Port))
	})
}

// subscribers returns the subscribers of a service, sorted by address, of this node or of all
// nodes. A client is listed once: over gRPC by its address, over UDP by address and port.
func (s *Server) subscribers(q *request, svc naming.ServiceKey, everywhere bool) []push.Subscription {
	all := s.udp.engine.Subscribers(svc)
	if everywhere {
		all = append(all, q.operator.RemoteSubscribers(q.Context(), svc)...)
	}
	slices.SortFunc(all, func(a, b push.Subscription) int {
		return strings.Compare(naming.Address(a.IP, a.Port), naming.Address(b.IP, b.Port))
	})
	all = slices.CompactFunc(all, func(a, b push.Subscription) bool { return a.IP == b.IP && a.Port == b.Port })
	if !q.pass.Identifies(access.WriteService, svc) { // the answers of Nacos can say that only in their rows
		hidden := push.Subscription{IP: api.Hidden, Agent: api.Hidden, App: api.Hidden}
		return slices.Repeat([]push.Subscription{hidden}, len(all))
	}
	return all
}
