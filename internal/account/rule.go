package account

import (
	"cmp"
	"fmt"
	"strings"

	"rollcall/api"
	"rollcall/internal/ai/layout"
	"rollcall/naming"
)

// Kinds of resources.
const (
	KindNaming = "naming"
	KindConfig = "config"
	KindAI     = "ai" // an MCP server or an agent, with its configurations and its services
)

// Rule allows actions on the services or configurations that match. In each part, * stands for any text.
type Rule struct {
	namespace, group, kind, name string
	read, write                  bool
}

// ParseRule reads a rule of Nacos: a resource NAMESPACE:GROUP:naming/SERVICE, and r, w or rw.
func ParseRule(resource, action string) (Rule, error) {
	r := Rule{read: strings.Contains(action, "r"), write: strings.Contains(action, "w")}
	if action != "r" && action != "w" && action != "rw" {
		return r, invalid("action", "action is '"+naming.Clip(action)+"': it must be r, w or rw")
	}
	_, rest, _ := strings.Cut(resource, ":")
	r.namespace = NamespaceOf(resource)
	for _, kind := range [...]string{KindNaming, KindConfig, KindAI} {
		if group, name, ok := strings.Cut(rest, ":"+kind+"/"); ok && group != "" && name != "" {
			r.group, r.kind, r.name = group, kind, name
			return r, nil
		}
	}
	var whole bool
	if r.group, whole = strings.CutSuffix(rest, ":*"); !whole || r.group == "" {
		return r, invalid("resource", "resource is '"+naming.Clip(resource)+"': it must be NAMESPACE:GROUP:naming/SERVICE, "+
			"NAMESPACE:GROUP:config/DATAID or NAMESPACE:*:ai/NAME with * for any text, "+
			"such as shop:*:* or public:DEFAULT_GROUP:naming/orders")
	}
	r.kind, r.name = "*", "*"
	return r, nil
}

// NamespaceOf returns the namespace of a resource, in which * stands for any text.
func NamespaceOf(resource string) string {
	namespace, _, _ := strings.Cut(resource, ":")
	return cmp.Or(namespace, naming.DefaultNamespace)
}

// CheckNamespaceOf refuses a new rule for a resource that matches no possible namespace.
func CheckNamespaceOf(resource string) error {
	namespace := NamespaceOf(resource)
	if literal := strings.ReplaceAll(namespace, "*", ""); literal == "" || naming.CheckNamespace(literal) == nil {
		return nil
	}
	return invalid("resource", fmt.Sprintf("resource is %q: no namespace can have the ID %q, because an ID has at most 64 ASCII "+
		"letters, digits, _ and -. Use the ID that `rollcall namespace list` shows, not the display name",
		naming.Clip(resource), naming.Clip(namespace)))
}

// Covers reports whether the rule allows reading or writing a resource. An empty part of the key
// means any, and a key with * is covered if everything that it can match is.
func (r *Rule) Covers(kind string, k naming.ServiceKey, write bool) bool {
	if r.kind == KindAI && kind != KindAI {
		k, ok := asAI(kind, k)
		return ok && r.Covers(KindAI, k, write)
	}
	if k.Group == layout.Subjects { // another rule must cover the configurations themselves
		return false
	}
	return (write && r.write || !write && r.read) && (r.kind == "*" || r.kind == kind) &&
		(k.Namespace == "" || naming.Matches(r.namespace, k.Namespace)) &&
		(k.Group == "" || naming.Matches(r.group, k.Group)) &&
		(k.Name == "" || naming.Matches(r.name, k.Name))
}

// asAI returns the server or the agent that a service or a [layout.Subject] belongs to. As in Nacos, its group is the
// default one, unless it has an ordinary service.
func asAI(kind string, k naming.ServiceKey) (_ naming.ServiceKey, ok bool) {
	ok = k.Name == "" || k.Group == layout.Subjects
	if kind == KindNaming && !ok {
		k.Name, ok = layout.Owner(k)
	}
	switch k.Group {
	case layout.Subjects, layout.ServerEndpoints, layout.AgentEndpoints:
		k.Group = naming.DefaultGroup
	}
	return k, ok
}

// Describe is the reverse of ParseRule.
func (r *Rule) Describe() api.Rule {
	out := api.Rule{Resource: r.namespace + ":" + r.group + ":" + r.kind}
	if r.kind != "*" {
		out.Resource += "/" + r.name
	}
	if r.read {
		out.Action = "r"
	}
	if r.write {
		out.Action += "w"
	}
	return out
}

// AllowedBy names what gives a role one of the actions of a rule on its whole resource; empty if nothing does.
func AllowedBy(role api.Role, r api.Rule) string {
	want, err := ParseRule(r.Resource, r.Action)
	if err != nil {
		return ""
	}
	k := naming.ServiceKey{Namespace: want.namespace, Group: want.group, Name: want.name}
	covers := func(x Rule) bool {
		return want.read && x.Covers(want.kind, k, false) || want.write && x.Covers(want.kind, k, true)
	}
	if builtIn, ok := BuiltInRule(role.Name); ok && covers(builtIn) {
		return "being built in"
	}
	var by []string
	for _, other := range role.Rules {
		if x, err := ParseRule(other.Resource, other.Action); err == nil && covers(x) {
			by = append(by, "'"+other.Action+" "+other.Resource+"'")
		}
	}
	return strings.Join(by, " and ")
}
