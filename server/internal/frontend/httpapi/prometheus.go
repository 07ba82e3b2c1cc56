package httpapi

import (
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"rollcall/naming"
)

// targets lists all instances for Prometheus (http.md 4.6), including unhealthy and disabled
// ones, so that their failed scrapes are visible.
func (s *Server) targets(q *request) (any, error) {
	search := naming.Search{Namespace: q.params["namespaceId"], NotEmpty: true, Visible: q.pass.Visible()}
	if search.Namespace != "" {
		if err := naming.CheckNamespace(search.Namespace); err != nil {
			return nil, err
		}
	}
	name := q.params["serviceName"]
	var targets []raw
	for _, k := range q.registry.Search(search) {
		if name == "" || k.Name == name {
			in, _ := q.registry.Service(k)
			for _, i := range in.Effective() {
				targets = append(targets, target(k, i))
			}
		}
	}
	return answer{http.StatusOK, jsonType + ";charset=UTF-8", array(targets, func(t raw) raw { return t })}, nil
}

// target describes an instance. Nacos has no labels for its service.
func target(k naming.ServiceKey, i *naming.Instance) raw {
	address := net.JoinHostPort(naming.WithoutBrackets(i.IP), strconv.Itoa(i.Port))
	labels := []any{"__meta_clusterName", i.Cluster, "__meta_namespace", k.Namespace, "__meta_group", k.Group, "__meta_service", k.Name}
	return object("targets", []string{address}, "labels", object(append(labels, metadataLabels(i.Metadata)...)...))
}

// metadataLabels returns the name and the value of a label for each key. Of the keys with one name, the
// first keeps it and the others get a number. Names that begin with __ get a prefix: they would
// tell Prometheus where and how to scrape.
func metadataLabels(metadata map[string]string) []any {
	var labels []any
	var renamed []string
	taken := make(map[string]bool, len(metadata))
	for _, key := range slices.Sorted(maps.Keys(metadata)) {
		name := labelName(key)
		if taken[name] || strings.HasPrefix(name, "__") {
			renamed = append(renamed, key)
			continue
		}
		taken[name] = true
		labels = append(labels, name, metadata[key])
	}
	for _, key := range renamed {
		base := labelName(key)
		if strings.HasPrefix(base+"_", "__") { // with a number, _ would be reserved too
			base = "metadata" + base
		}
		name := base
		for n := 2; taken[name]; n++ {
			name = base + "_" + strconv.Itoa(n)
		}
		taken[name] = true
		labels = append(labels, name, metadata[key])
	}
	return labels
}

// labelName turns a metadata key into a label name. Prometheus rejects a whole list for one
// invalid name (Prometheus, data model: metric names and labels).
func labelName(key string) string {
	name := strings.Map(func(r rune) rune {
		if r == '_' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, key)
	if name == "" || name[0] >= '0' && name[0] <= '9' {
		return "_" + name
	}
	return name
}
