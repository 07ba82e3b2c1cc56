package migrate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/hint"
	"rollcall/naming"
)

// ldapPrefix begins the name of the user that Nacos creates at the first login of a directory's user. It has roles,
// and a placeholder as its password.
const ldapPrefix = "LDAP_"

// findDirectories returns the names of the LDAP providers.
func findDirectories(ctx context.Context, to *admin.Client) (names []string, _ error) {
	all, err := to.Call(ctx, endpoint.ListProviders, nil, nil)
	for _, p := range all.Items {
		if p.Type == api.ProviderLDAP {
			names = append(names, p.Name)
		}
	}
	return names, err
}

// replaceLDAPUser lists the bindings that a directory's user needs for its roles. It creates no user, and no binding:
// only the operator knows whether the provider is the directory of the Nacos server.
func (i *userImport) replaceLDAPUser(name string, roles []string) {
	subject, provider := strings.TrimPrefix(name, ldapPrefix), "PROVIDER"
	if len(i.directories) == 1 {
		provider = i.directories[0]
	}
	var commands []string
	byGroups := true
	for _, role := range roles {
		bySubject, byGroup := i.boundTo(role, subject)
		if !bySubject {
			commands = append(commands, fmt.Sprintf("`rollcall role bind %s --provider %s --subject %s`",
				hint.Quote(role), provider, hint.Quote(subject)))
			byGroups = byGroups && byGroup
		}
	}
	const text = "user %s logs in through LDAP, and is not copied: "
	switch {
	case len(roles) == 0:
		i.note(text+"it has no permission, and needs no binding", name)
	case len(commands) == 0:
		i.result.Same++
	case byGroups:
		i.note(text+"its roles are bound to groups; `rollcall auth test` shows whether it is a member", name)
	case subject == "" || strings.Contains(subject, "*"): // a pattern would match other users
		i.leaveOut(text+"bind one of its groups to %s with `rollcall role bind`", name, strings.Join(roles, ", "))
	default:
		i.leaveOut(text+"replace it with %s, or bind one of its groups", name, strings.Join(commands, " and "))
	}
	if i.hasLocalUser(subject) {
		i.note("user %s is local and comes first: the directory's user with that name logs in as %s/%[1]s", subject, provider)
	}
}

// boundTo reports whether a role is bound to a subject of a directory, and whether to any group of one.
func (i *userImport) boundTo(role, subject string) (bySubject, byGroup bool) {
	for _, r := range i.roles {
		for _, b := range r.Bindings {
			if r.Name == role && slices.Contains(i.directories, b.Provider) {
				bySubject = bySubject || b.Subject != "" && naming.Matches(strings.ToLower(b.Subject), strings.ToLower(subject))
				byGroup = byGroup || b.Group != ""
			}
		}
	}
	return bySubject, byGroup
}

// hasLocalUser reports whether a user exists here after the import.
func (i *userImport) hasLocalUser(name string) bool {
	for _, u := range i.from.Users {
		if u.Name == name {
			return true
		}
	}
	return slices.ContainsFunc(i.users, func(u api.User) bool { return u.Name == name })
}
