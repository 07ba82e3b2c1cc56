package message

import (
	"cmp"
	"maps"
	"strconv"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/naming"
)

// Condition returns the problem of a condition that some nodes report.
func Condition(c problemapi.Condition, nodes ...string) api.Problem {
	about := c.Subject
	params := map[string]string{"nodes": param(nodes), "subject": cmp.Or(about.Name, about.Node), "count": strconv.Itoa(c.Count)}
	params["node"] = params["nodes"]
	maps.Copy(params, c.Params)
	var text, fix *api.Message
	if k := problem.KindOf(c.Kind); k != nil {
		text, fix = withParams(k.TextCode, params), withParams(k.FixCode, params)
	} else {
		text = New("cluster.unknown-condition", "nodes", nodes, "kind", c.Kind, "subject", params["subject"], "detail", params["detail"])
		fix = New("fix.finish-upgrade")
	}
	if about.Key.Name != "" {
		text = About(about.Key, text)
	}
	p := Problem(c.Code, text, fix)
	p.Severity, p.Since, p.Count = c.Severity, c.Since, c.Count
	p.Subject, p.Node, p.Namespace, p.Group = about.Name, about.Node, about.Key.Namespace, about.Key.Group
	if about.Config {
		p.DataID = about.Key.Name
	} else {
		p.Service = about.Key.Name
	}
	if p.Node == "" && about.Key.Namespace == "" && len(nodes) == 1 {
		p.Node = nodes[0]
	}
	return p
}

// withParams returns a message with the parameters that its template uses.
func withParams(code string, params map[string]string) *api.Message {
	template, used := templates()[code], maps.Clone(params)
	maps.DeleteFunc(used, func(name, value string) bool { return value == "" || !problem.Uses(template, name) })
	return &api.Message{Code: code, Params: used}
}

// About puts the name of a service or configuration before the text of a problem.
func About(k naming.ServiceKey, text *api.Message) *api.Message {
	name, namespace := k.Grouped(), k.Namespace
	if k.Group == naming.DefaultGroup {
		name = k.Name
	}
	if namespace == naming.DefaultNamespace {
		namespace = ""
	}
	return New("service.problem", "service", name, "namespace", namespace, "problem", text)
}
