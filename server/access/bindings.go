package access

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/printable"
	"rollcall/naming"
)

// Limits of bindings.
const (
	maxBindings = 1000 // of a role
	maxBound    = 512  // bytes of a group or a subject
)

// bindingField returns the name of a binding in a [roleRecord].
func bindingField(b api.Binding) string {
	if b.Group != "" {
		return b.Provider + " group " + b.Group
	}
	return b.Provider + " subject " + b.Subject
}

// bindings returns the bindings that this version can read, sorted.
func (r roleRecord) bindings() (out []api.Binding) {
	for _, text := range slices.Sorted(maps.Keys(r.Bindings)) {
		provider, rest, _ := strings.Cut(text, " ")
		if group, ok := strings.CutPrefix(rest, "group "); ok {
			out = append(out, api.Binding{Provider: provider, Group: group})
		} else if subject, ok := strings.CutPrefix(rest, "subject "); ok {
			out = append(out, api.Binding{Provider: provider, Subject: subject})
		}
	}
	return out
}

func checkBinding(b api.Binding) error {
	name, value := "group", b.Group
	if value == "" {
		name, value = "subject", b.Subject
	}
	switch {
	case (b.Group == "") == (b.Subject == ""):
		return invalid("group", "a binding has either a group or a subject: give one of them")
	case len(value) > maxBound || printable.Text(value) != value || strings.TrimSpace(value) != value:
		const text = "%s is %q: it must have at most %d bytes, no control characters, and no space at its ends"
		return invalid(name, fmt.Sprintf(text, name, naming.Clip(value), maxBound))
	case strings.Contains(b.Group, "*"):
		return invalid(name, fmt.Sprintf("group is %q: only a subject may have *. Bind each group", naming.Clip(value)))
	}
	return nil
}

var distinguishedName = regexp.MustCompile(`(?i)^(cn|uid|ou)=|^\w+=.+, *\w+=`)

// checkMatchable refuses a binding that would match nobody because of a usual mistake.
func (g *Guard) checkMatchable(b api.Binding) error {
	directory := g.providers.Type(b.Provider) == api.ProviderLDAP
	switch {
	case directory && distinguishedName.MatchString(b.Group):
		return invalid("group", fmt.Sprintf("group is %q: give only the first value of a DN, such as admins for cn=admins,dc=example", naming.Clip(b.Group)))
	case directory && distinguishedName.MatchString(b.Subject):
		return invalid("subject", fmt.Sprintf("subject is %q: give the name with which the user logs in, not a DN", naming.Clip(b.Subject)))
	case directory && strings.HasPrefix(strings.ToLower(b.Subject), strings.ToLower(b.Provider)+"/"):
		return invalid("subject", fmt.Sprintf("subject is %q: give it without %s/", naming.Clip(b.Subject), b.Provider))
	}
	return g.providers.Require(b.Provider, "")
}

// bindingNote returns a change of a role for the audit. The record of a built-in role begins and ends with its bindings,
// but the role does not.
func bindingNote(role string, before, after any) *consistency.Note {
	return &consistency.Note{Key: roleKey(role), Action: "changed", Before: before, After: after}
}

// Bind gives a role to a group or to subjects of one of this node's providers. It applies to present logins too.
func (g *Guard) Bind(ctx context.Context, role string, b api.Binding) error {
	if err := checkBinding(b); err != nil {
		return err
	}
	if err := g.checkMatchable(b); err != nil {
		return err
	}
	if err := g.router.WaitConsistent(ctx); err != nil {
		return err
	}
	if err := g.CheckRole(role); err != nil {
		return err
	}
	if all := decode[roleRecord](g.router.Record(roleKey(role))).Bindings; len(all) >= maxBindings && !all[bindingField(b)] {
		return invalid("role", fmt.Sprintf("role %s has %d bindings, which is the limit: bind a group, or subjects with *", role, len(all)))
	}
	return g.router.Update(ctx, consistency.Update{
		RecordKey: roleKey(role), Set: []consistency.Field{field(true, "bindings", bindingField(b))},
		Note: bindingNote(role, nil, roleRecord{Bindings: map[string]bool{bindingField(b): true}}),
	})
}

// Unbind removes a binding, in each spelling that its provider takes for the same. One that does not exist is an
// error, so that nobody takes a role for revoked.
func (g *Guard) Unbind(ctx context.Context, role string, b api.Binding) error {
	if err := checkBinding(b); err != nil {
		return err
	}
	if err := g.router.WaitConsistent(ctx); err != nil {
		return err
	}
	var fields []consistency.Field
	removed := roleRecord{Bindings: make(map[string]bool)}
	for text := range decode[roleRecord](g.router.Record(roleKey(role))).Bindings {
		if g.fold(b.Provider, text) == g.fold(b.Provider, bindingField(b)) {
			fields = append(fields, consistency.Field{Path: []string{"bindings", text}})
			removed.Bindings[text] = true
		}
	}
	if len(fields) == 0 {
		text := fmt.Sprintf("role %q has no binding %q, so nothing changed: see `rollcall role list`", naming.Clip(role), bindingField(b))
		return &naming.InvalidError{Fault: naming.FaultAccount, Rule: naming.RuleUnknown, Field: "binding", Text: text}
	}
	return g.router.Update(ctx, consistency.Update{RecordKey: roleKey(role), Set: fields, Note: bindingNote(role, removed, nil)})
}

// fold returns a name as it is compared at a provider: directories ignore letter case.
func (g *Guard) fold(provider, name string) string {
	if g.providers.Type(provider) == api.ProviderLDAP {
		return strings.ToLower(name)
	}
	return name
}

// bindingIndex has the bindings of all roles, until a record changes.
type bindingIndex struct {
	change uint64
	byRole map[string][]api.Binding
}

func (g *Guard) bindingsByRole() map[string][]api.Binding {
	change := g.changes.Load()
	if known := g.bindings.Load(); known != nil && known.change == change {
		return known.byRole
	}
	index := &bindingIndex{change, make(map[string][]api.Binding)}
	for _, r := range g.records(collectionRoles) {
		if list := decode[roleRecord](r).bindings(); len(list) > 0 {
			index.byRole[r.Name] = list
		}
	}
	g.bindings.Store(index)
	return index.byRole
}

// boundRoles returns the roles of an identity, sorted.
func (g *Guard) boundRoles(id api.ProviderIdentity) []string {
	fold := func(name string) string { return g.fold(id.Provider, name) }
	groups, roles := make(map[string]bool), []string{}
	for _, group := range id.Groups {
		groups[fold(group)] = true
	}
	applies := func(b api.Binding) bool {
		return b.Provider == id.Provider && (b.Group != "" && groups[fold(b.Group)] || b.Subject != "" && naming.Matches(fold(b.Subject), fold(id.Subject)))
	}
	for role, list := range g.bindingsByRole() {
		if slices.ContainsFunc(list, applies) {
			roles = append(roles, role)
		}
	}
	slices.Sort(roles)
	return roles
}
