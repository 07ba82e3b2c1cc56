package access

import (
	"context"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
)

// The calls of Nacos succeed when there is nothing to remove. Our own calls make these checks first. They
// look at what is stored, not at the rules for new names, and include every acknowledged write.

// HasUser returns an error unless a user exists.
func (a *Accounts) HasUser(ctx context.Context, name string) error {
	if err := a.router.WaitConsistent(ctx); err != nil {
		return err
	}
	if a.router.Record(userKey(name)).Version == 0 {
		err := userUnknown(name)
		err.Detail = seeUsers
		return err
	}
	return nil
}

// HasGrant returns an error unless a user has a role.
func (a *Accounts) HasGrant(ctx context.Context, name, role string) error {
	if err := a.HasUser(ctx, name); err != nil {
		return err
	}
	if !decode[userRecord](a.router.Record(userKey(name))).Roles[role] {
		return invalid("role", "user "+name+" does not have the role "+naming.Clip(role)+": see `rollcall user list`")
	}
	return nil
}

// HasOwnRole returns an error unless a role exists and is not built in.
func (a *Accounts) HasOwnRole(ctx context.Context, role string) error {
	if BuiltIn(role) != "" {
		return invalid("role", "role "+role+" is built in and stays: take it from a user with `rollcall user revoke`")
	}
	if err := a.router.WaitConsistent(ctx); err != nil {
		return err
	}
	return a.CheckRole(role)
}

// HasRule returns an error unless a role has exactly this rule.
func (a *Accounts) HasRule(ctx context.Context, role string, r api.Rule) error {
	if err := a.router.WaitConsistent(ctx); err != nil {
		return err
	}
	roles := a.Roles()
	n := slices.IndexFunc(roles, func(x api.Role) bool { return x.Name == role })
	if n < 0 {
		return a.CheckRole(role)
	}
	if slices.Contains(roles[n].Rules, r) {
		return nil
	}
	text := "role " + role + " has no rule '" + naming.Clip(r.Action+" "+r.Resource) + "', so nothing changed"
	if by := AllowedBy(roles[n], r); by != "" {
		return invalid("resource", text+". It has that permission by "+by+". Rules only allow: remove the wider one, and allow what shall remain")
	}
	return invalid("resource", text+": see `rollcall role list`")
}

// BuiltIn describes the rights of a role that exists without being created; empty for other roles.
func BuiltIn(role string) string {
	return map[string]string{
		RoleAdmin:    "everything",
		RoleOperator: "everything but users, namespaces, backups and membership",
		RoleMonitor:  "read all services and configurations, nodes, connections and metrics",
		RoleReader:   "read all services and configurations",
		RoleWriter:   "read and write all services and configurations",
	}[role]
}

// AllowedBy names what gives a role one of the actions of a rule on its whole resource; empty if nothing does.
func AllowedBy(role api.Role, r api.Rule) string {
	want, err := parseRule(r.Resource, r.Action)
	if err != nil {
		return ""
	}
	k := naming.ServiceKey{Namespace: want.namespace, Group: want.group, Name: want.name}
	covers := func(x rule) bool {
		return want.read && x.covers(want.kind, k, false) || want.write && x.covers(want.kind, k, true)
	}
	var builtIn rights
	builtIn.add(role.Name, nil)
	if slices.ContainsFunc(builtIn.rules, covers) {
		return "being built in"
	}
	var by []string
	for _, other := range role.Rules {
		if x, err := parseRule(other.Resource, other.Action); err == nil && covers(x) {
			by = append(by, "'"+other.Action+" "+other.Resource+"'")
		}
	}
	return strings.Join(by, " and ")
}
