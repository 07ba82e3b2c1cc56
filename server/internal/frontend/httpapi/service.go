package httpapi

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/frontend/nacos"
)

func (s *Server) createService(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	ephemeral := false
	if q.version != 1 {
		if ephemeral, err = q.Boolean("ephemeral", false); err != nil {
			return nil, err
		}
	}
	settings, err := q.settings(naming.KindOf(ephemeral))
	if err != nil {
		return nil, err
	}
	return "ok", q.registry.CreateService(q.Context(), svc, settings)
}

func (s *Server) updateService(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	settings, err := q.settings(naming.KindNone)
	if err != nil {
		return nil, err
	}
	change := naming.SettingsChange{Metadata: settings.Metadata, Selector: settings.Selector}
	if q.Word("protectThreshold") != "" {
		change.ProtectThreshold = &settings.ProtectThreshold
	}
	return "ok", q.registry.UpdateService(q.Context(), svc, change)
}

func (s *Server) deleteService(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	return "ok", q.registry.DeleteService(q.Context(), svc)
}

// settings reads the settings of a service.
func (q *request) settings(kind naming.Kind) (naming.Settings, error) {
	out := naming.Settings{Kind: kind}
	var err error
	if out.ProtectThreshold, err = q.Number("protectThreshold", 0); err != nil {
		return out, err
	}
	if out.Metadata, err = q.metadata(); err != nil {
		return out, err
	}
	out.Selector, err = parseSelector(q.Text("selector", ""))
	return out, err
}

// maxSelector is the maximum length of a selector in bytes.
const maxSelector = 64 << 10

// selectorJSON is a selector as clients write it.
type selectorJSON struct {
	Type       wire.Str `json:"type"`
	Expression wire.Str `json:"expression"`
}

func selectorFault(text string) error {
	return &naming.InvalidError{Fault: naming.FaultSelector, Field: "selector", Text: text}
}

var errSelectorType = selectorFault("not match any type of selector!")

// parseSelector reads a selector in JSON, which may be escaped a second time. A blank text is
// no selector.
func parseSelector(text string) (naming.Selector, error) {
	if text == "" {
		return naming.Selector{Type: "none"}, nil
	}
	if strings.HasPrefix(text, "%") {
		if plain, err := url.QueryUnescape(text); err == nil {
			text = plain
		}
	}
	if len(text) > maxSelector {
		return naming.Selector{}, &naming.InvalidError{Fault: naming.FaultParam, Field: "selector", Text: "Param 'selector' is illegal, the param length should not exceed " + strconv.Itoa(maxSelector) + "."}
	}
	var given selectorJSON
	if err := wire.UnmarshalRequest([]byte(text), &given); err != nil {
		return naming.Selector{}, selectorFault("Param 'selector' is illegal, it should be a JSON object with type and expression: " + err.Error() + ".")
	}
	switch given.Type {
	case "none":
		return naming.Selector{Type: "none"}, nil
	case "label":
		labels, ok := selectorLabels(string(given.Expression))
		if !ok {
			return naming.Selector{}, selectorFault("Selector parses failed: the expression should be CONSUMER.label.x = PROVIDER.label.x, joined by &.")
		}
		return naming.Selector{Type: "label", Expression: string(given.Expression), Labels: labels}, nil
	}
	return naming.Selector{}, errSelectorType
}

// listSelector returns the expression of the selector of a list of services, in JSON; empty
// without one.
func listSelector(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	var given selectorJSON
	why := "it is longer than " + strconv.Itoa(maxSelector) + " bytes"
	if len(text) <= maxSelector {
		err := wire.UnmarshalRequest([]byte(text), &given)
		switch {
		case err != nil:
			why = err.Error()
		case given.Type == "", given.Type == "none":
			return "", nil
		case given.Type == "label":
			return string(given.Expression), nil
		default:
			return "", errSelectorType
		}
	}
	return "", selectorFault("Param 'selector' is illegal, it should be a JSON object with type and expression: " + why + ".")
}

// selectorLabels returns the labels that an expression compares.
func selectorLabels(expression string) ([]string, bool) {
	labels := []string{}
	if strings.TrimSpace(expression) == "" {
		return labels, true
	}
	seen := make(map[string]bool)
	for term := range strings.SplitSeq(expression, "&") {
		left, right, ok := strings.Cut(term, "=")
		left, okLeft := strings.CutPrefix(strings.TrimSpace(left), "CONSUMER.label.")
		right, okRight := strings.CutPrefix(strings.TrimSpace(right), "PROVIDER.label.")
		if !ok || !okLeft || !okRight || left == "" || left != right {
			return nil, false
		}
		if !seen[left] {
			seen[left] = true
			labels = append(labels, left)
		}
	}
	return labels, true
}

// find returns a service that must exist.
func (q *request) find(svc naming.ServiceKey) (naming.Service, error) {
	in, ok := q.registry.Service(svc)
	if !ok {
		return in, &naming.InvalidError{
			Fault: naming.FaultServiceUnknown, Field: "serviceName",
			Text: "service not found, namespace: " + svc.Namespace + ", serviceName: " + svc.Grouped(),
		}
	}
	return in, nil
}

// service returns the settings of a service and of its clusters.
func (s *Server) service(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	in, err := q.find(svc)
	if err != nil {
		return nil, err
	}
	if q.version == 1 {
		fields := []any{"namespaceId", svc.Namespace, "groupName", svc.Group, "name", svc.Name}
		fields = append(fields, settingsFields(in.Settings)...)
		return object(append(fields, "clusters", array(in.ClusterNames(), func(name string) raw {
			c := in.ClusterOf(name)
			return object("name", name, "healthChecker", checkerJSON(c.Checker), "metadata", c.Metadata)
		}))...), nil
	}
	return serviceJSON(&in, q.isV3(), nil), nil
}

// consoleService is service with the console's error for an unknown service.
func (s *Server) consoleService(q *request) (any, error) {
	svc, err := q.service()
	if err != nil {
		return nil, err
	}
	in, err := q.findInCatalog(svc)
	return serviceJSON(&in, true, nil), err
}

// serviceJSON encodes the settings of a service and its clusters for v2 or v3. With hosts, which are
// by cluster, it has the instances too.
func serviceJSON(in *naming.Service, v3 bool, hosts map[string][]*naming.Registration) raw {
	var clusters []any
	for _, name := range in.ClusterNames() {
		c := in.ClusterOf(name)
		fields := []any{"clusterName", name, "healthChecker", checkerJSON(c.Checker)}
		if v3 {
			fields = append(fields, "healthyCheckPort", c.CheckPort, "useInstancePortForCheck", c.UseInstancePort)
		}
		var list any
		if hosts != nil {
			list = raw(wire.AppendInstances(nil, hosts[name], in.Key))
		}
		clusters = append(clusters, name, object(append(fields, "metadata", c.Metadata, "hosts", list)...))
	}
	namespace := "namespace"
	if v3 {
		namespace = "namespaceId"
	}
	ephemeral := in.Settings == nil || in.Settings.Kind != naming.KindPersistent
	if len(in.Instances) > 0 {
		ephemeral = in.Instances[0].Ephemeral
	}
	fields := []any{namespace, in.Key.Namespace, "serviceName", in.Key.Name, "groupName", in.Key.Group, "clusterMap", object(clusters...)}
	return object(append(append(fields, settingsFields(in.Settings)...), "ephemeral", ephemeral)...)
}

// settingsFields returns the fields for the settings of a service; nil shows the defaults.
func settingsFields(s *naming.Settings) []any {
	if s == nil {
		s = &naming.Settings{Selector: naming.Selector{Type: "none"}}
	}
	selector := object("type", s.Selector.Type, "contextType", "NONE")
	if s.Selector.Type == "label" {
		selector = object("type", "label", "expression", s.Selector.Expression, "labels", s.Selector.Labels, "contextType", "CMDB")
	}
	return []any{"protectThreshold", s.ProtectThreshold, "metadata", s.Metadata, "selector", selector}
}

// serviceNames returns a page of the names of a group's services.
func (s *Server) serviceNames(q *request) (any, error) {
	namespace, group := q.Text("namespaceId", naming.DefaultNamespace), q.Text("groupName", naming.DefaultGroup)
	if err := naming.CheckNamespace(namespace); err != nil {
		return nil, err
	}
	if err := naming.CheckGroup(group); err != nil {
		return nil, err
	}
	no, err := q.Integer("pageNo", 1)
	size, sizeErr := q.Integer("pageSize", 20)
	name := "services"
	if q.version == 1 {
		name = "doms" // a page without numbers is empty
	} else {
		if err == nil {
			err = sizeErr
		}
		if err != nil {
			return nil, err
		}
		size = min(size, maxPage)
	}
	if size < 0 {
		return nil, negativePage(size)
	}
	selector, err := listSelector(q.Text("selector", ""))
	if err != nil {
		return nil, err
	}
	names, count, err := q.registry.ServicePage(namespace, group, selector, nacos.ServicePage(no, size), size, q.pass.VisibleIn(namespace, group))
	return object("count", count, name, names), err
}

// groupedNames lists grouped names by namespace (http.md 2.2). Tools know the odd first key.
func (s *Server) groupedNames(q *request) (any, error) {
	namespace := q.Text("namespaceId", "")
	if namespace != "" {
		if err := naming.CheckNamespace(namespace); err != nil {
			return nil, err
		}
	}
	keys := q.registry.Search(naming.Search{Namespace: namespace, Visible: q.pass.Visible()})
	expr := q.Word("expr")
	keys = slices.DeleteFunc(keys, func(k naming.ServiceKey) bool { return !strings.Contains(k.Grouped(), expr) })
	names := byNamespace(keys, naming.ServiceKey.Grouped)
	if namespace != "" && len(keys) == 0 {
		names = object(namespace, []string{})
	}
	return object("META-INF/services", names, "count", len(keys)), nil
}

// byNamespace encodes the names of services, which are sorted by namespace.
func byNamespace(keys []naming.ServiceKey, name func(naming.ServiceKey) string) raw {
	var fields []any
	for n := 0; n < len(keys); {
		namespace := keys[n].Namespace
		var names []string
		for ; n < len(keys) && keys[n].Namespace == namespace; n++ {
			names = append(names, name(keys[n]))
		}
		fields = append(fields, namespace, names)
	}
	return object(fields...)
}
