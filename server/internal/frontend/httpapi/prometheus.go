package httpapi

import (
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"rollcall/internal/config/passwords"
	"rollcall/internal/wire"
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
	targets := raw{'['}
	for _, k := range q.registry.Search(search) {
		if name != "" && k.Name != name {
			continue
		}
		in, _ := q.registry.Service(k)
		for _, i := range in.Effective() {
			if len(targets) > 1 {
				targets = append(targets, ',')
			}
			const usual = 1 << 10                  // bytes of a target
			if cap(targets)-len(targets) < usual { // append would copy a long list five times
				targets = slices.Grow(targets, len(targets)+usual)
			}
			targets = appendTarget(targets, k, i)
		}
	}
	return answer{http.StatusOK, jsonType + ";charset=UTF-8", append(targets, ']')}, nil
}

// appendTarget describes an instance. Nacos has no labels for its service.
func appendTarget(b raw, k naming.ServiceKey, i *naming.Registration) raw {
	b = wire.AppendString(append(b, `{"targets":[`...), net.JoinHostPort(naming.WithoutBrackets(i.IP), strconv.Itoa(i.Port)))
	b = wire.AppendString(append(b, `],"labels":{"__meta_clusterName":`...), i.Cluster)
	b = appendLabel(b, "__meta_namespace", k.Namespace)
	b = appendLabel(b, "__meta_group", k.Group)
	b = appendLabel(b, "__meta_service", k.Name)
	return append(appendMetadataLabels(b, i.Metadata), "}}"...)
}

func appendLabel(b raw, name, value string) raw {
	return wire.AppendString(append(wire.AppendString(append(b, ','), name), ':'), value)
}

// appendMetadataLabels appends a label for each key. Of the keys with one name, the
// first keeps it and the others get a number. Reserved names get a prefix.
func appendMetadataLabels(b raw, metadata naming.Metadata) raw {
	var renamed []string
	taken := make(map[string]bool) // on the stack
	for key, value := range metadata.All() {
		// Prometheus copies labels into every series, and each start would begin new ones.
		if key == naming.MetaStart || passwords.IsSecret(key, value) {
			continue
		}
		name := labelName(key)
		if taken[name] || isReservedLabel(name) {
			renamed = append(renamed, key)
			continue
		}
		taken[name] = true
		b = appendLabel(b, name, value)
	}
	for _, key := range renamed {
		base := labelName(key)
		switch {
		case strings.HasPrefix(base+"_", "__"): // with a number, _ would be reserved too
			base = "metadata" + base
		case isReservedLabel(base):
			base = "metadata_" + base
		}
		name := base
		for n := 2; taken[name]; n++ {
			name = base + "_" + strconv.Itoa(n)
		}
		taken[name] = true
		b = appendLabel(b, name, metadata.Get(key))
	}
	return b
}

// isReservedLabel reports whether a label tells Prometheus where and how to scrape, or which target it is.
func isReservedLabel(name string) bool {
	return strings.HasPrefix(name, "__") || name == "job" || name == "instance"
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
