package access

import (
	"cmp"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/naming"
)

// Session describes a caller and its present rights.
func (g *Guard) Session(c *Caller) api.Session {
	r := c.rights()
	s := api.Session{User: c.Name, Roles: []string{}, Permissions: []string{}, Rules: []api.Rule{}, Enforced: !g.cfg.Observe}
	if c == g.owner {
		s.Roles = append(s.Roles, RoleAdmin)
	} else if c.Name != "" {
		s.Roles = slices.AppendSeq(s.Roles, maps.Keys(decode[userRecord](g.router.Record(userKey(c.Name))).Roles))
		slices.Sort(s.Roles)
	}
	for _, p := range [...]Permission{ReadService, WriteService, ReadConfig, WriteConfig, ReadOperator, WriteOperator, Admin} {
		if r.allow(p, naming.ServiceKey{}) {
			s.Permissions = append(s.Permissions, string(p))
		}
	}
	for _, x := range r.rules {
		s.Rules = append(s.Rules, x.describe())
	}
	slices.SortFunc(s.Rules, func(a, b api.Rule) int {
		return cmp.Or(cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Action, b.Action))
	})
	s.Rules = slices.Compact(s.Rules)
	return s
}

// describe is the reverse of parseRule.
func (r *rule) describe() api.Rule {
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
