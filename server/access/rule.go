package access

import (
	"slices"
	"strings"

	"rollcall/naming"
)

// rule allows actions on the services or configurations that match. In each part, * stands for any text.
type rule struct {
	namespace, group, kind, name string
	read, write                  bool
}

// Kinds of resources.
const (
	kindNaming = "naming"
	kindConfig = "config"
)

// parseRule reads a rule of Nacos: a resource NAMESPACE:GROUP:naming/SERVICE, and r, w or rw.
func parseRule(resource, action string) (rule, error) {
	r := rule{read: strings.Contains(action, "r"), write: strings.Contains(action, "w")}
	if action != "r" && action != "w" && action != "rw" {
		return r, invalid("action", "action is '"+naming.Clip(action)+"': it must be r, w or rw")
	}
	namespace, rest, _ := strings.Cut(resource, ":")
	r.namespace = namespace
	if namespace == "" {
		r.namespace = naming.DefaultNamespace
	}
	for _, kind := range [...]string{kindNaming, kindConfig} {
		if group, name, ok := strings.Cut(rest, ":"+kind+"/"); ok && group != "" && name != "" {
			r.group, r.kind, r.name = group, kind, name
			return r, nil
		}
	}
	var whole bool
	if r.group, whole = strings.CutSuffix(rest, ":*"); !whole || r.group == "" {
		return r, invalid("resource", "resource is '"+naming.Clip(resource)+"': it must be NAMESPACE:GROUP:naming/SERVICE with * for any text, such as shop:*:* or public:DEFAULT_GROUP:naming/orders")
	}
	r.kind, r.name = "*", "*"
	return r, nil
}

// covers reports whether the rule allows reading or writing a resource. An empty part of the key
// means any, and a key with * is covered if everything that it can match is.
func (r *rule) covers(kind string, k naming.ServiceKey, write bool) bool {
	return (write && r.write || !write && r.read) && (r.kind == "*" || r.kind == kind) &&
		(k.Namespace == "" || naming.Matches(r.namespace, k.Namespace)) &&
		(k.Group == "" || naming.Matches(r.group, k.Group)) &&
		(k.Name == "" || naming.Matches(r.name, k.Name))
}

// Roles that exist without being created.
const (
	RoleAdmin    = "ROLE_ADMIN" // everything; the command line also calls it admin
	RoleOperator = "operator"   // everything but users, namespaces, backups and membership
	RoleMonitor  = "monitor"    // reads what operators read
	RoleReader   = "reader"     // reads all services and configurations
	RoleWriter   = "writer"     // reads and writes them
)

// rights are what a caller may do at one time.
type rights struct {
	change               uint64 // see Guard.changes
	why                  *RefusedError
	admin, operate, seen bool // seen: may read what operators read
	unguarded            bool // the own machine before the first user: may read the state of the node
	rules                []rule
}

// add adds the rights of a role, which may be built in or have rules, or both.
func (r *rights) add(role string, rules []rule) {
	everywhere := rule{namespace: "*", group: "*", kind: "*", name: "*", read: true}
	switch role {
	case RoleAdmin, RoleOperator, RoleWriter:
		everywhere.write = true
		r.admin = r.admin || role == RoleAdmin
		r.operate = r.operate || role != RoleWriter
		r.seen = r.seen || r.operate
	case RoleMonitor:
		r.seen = true
	case RoleReader:
	default:
		r.rules = append(r.rules, rules...)
		return
	}
	r.rules = append(append([]rule{everywhere}, rules...), r.rules...) // the widest first
}

func (r *rights) allow(p Permission, k naming.ServiceKey) bool {
	switch p {
	case Open:
		return true
	case LoggedIn:
		return len(r.rules) > 0 || r.why == errRights
	case ReadService, WriteService, Publish:
		for n := range r.rules {
			if r.rules[n].covers(kindNaming, k, p != ReadService) {
				return true
			}
		}
	case ReadConfig, WriteConfig:
		return slices.ContainsFunc(r.rules, func(x rule) bool { return x.covers(kindConfig, k, p == WriteConfig) })
	case ReadOperator:
		return r.seen || r.unguarded
	case ReadIDs:
		return r.operate || r.unguarded
	case WriteOperator:
		return r.operate
	case Admin:
		return r.admin
	}
	return false
}
