package access

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/access/provider"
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

// idPrefix marks a subject as the ID of a directory entry. Without it, another entry could match the binding by using
// that ID as its name.
const idPrefix = "id:"

var entryID = regexp.MustCompile(`(?i)^` + idPrefix + `[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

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
	case directory && strings.HasPrefix(b.Subject, idPrefix) && !entryID.MatchString(b.Subject):
		const text = "subject is %q: give the ID of an entry as id:UUID, with the UUID that `rollcall auth test` shows"
		return invalid("subject", fmt.Sprintf(text, naming.Clip(b.Subject)))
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
	return g.router.Decide(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		if err := g.CheckRole(role); err != nil {
			return err
		}
		if all := decode[roleRecord](g.router.Record(roleKey(role))).Bindings; len(all) >= maxBindings && !all[bindingField(b)] {
			return invalid("role", fmt.Sprintf("role %s has %d bindings, which is the limit: bind a group, or subjects with *", role, len(all)))
		}
		return tx.Update(ctx, consistency.Update{
			RecordKey: roleKey(role), Set: []consistency.Field{field(true, "bindings", bindingField(b))},
			Note: bindingNote(role, nil, roleRecord{Bindings: map[string]bool{bindingField(b): true}}),
		})
	})
}

// Unbind removes a binding, in each spelling that its provider takes for the same. One that does not exist is an
// error, so that nobody takes a role for revoked.
func (g *Guard) Unbind(ctx context.Context, tx *consistency.Tx, role string, b api.Binding) error {
	if err := checkBinding(b); err != nil {
		return err
	}
	return tx.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		return g.unbind(ctx, tx, role, b)
	})
}

func (g *Guard) unbind(ctx context.Context, tx *consistency.Tx, role string, b api.Binding) error {
	var fields []consistency.Field
	removed := roleRecord{Bindings: make(map[string]bool)}
	for _, stored := range decode[roleRecord](g.router.Record(roleKey(role))).bindings() {
		if text := bindingField(stored); g.fold(stored) == g.fold(b) {
			fields = append(fields, consistency.Field{Path: []string{"bindings", text}})
			removed.Bindings[text] = true
		}
	}
	if len(fields) == 0 {
		text := fmt.Sprintf("role %q has no binding %q, so nothing changed: see `rollcall role list`", naming.Clip(role), bindingField(b))
		return absent("binding", text)
	}
	kept, err := g.keepAdmin(ctx, "binding", bindingField(b), func(l adminLogin) bool {
		return role == account.RoleAdmin && g.fold(l.binding) == g.fold(b)
	})
	if err != nil {
		return err
	}
	return tx.Update(ctx, consistency.Update{
		RecordKey: roleKey(role), Set: fields, Note: bindingNote(role, removed, nil), With: kept,
	})
}

// fold returns a binding as its provider compares it: directories ignore letter case, and how the accents of a group
// are encoded.
func (g *Guard) fold(b api.Binding) api.Binding {
	if g.providers.Type(b.Provider) == api.ProviderLDAP {
		b.Group, b.Subject = provider.FoldName(norm.NFC.String(b.Group)), provider.FoldName(b.Subject)
	}
	return b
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
	subject := g.fold(api.Binding{Provider: id.Provider, Subject: id.Subject}).Subject
	groups, roles := make(map[api.Binding]bool), []string{}
	for _, group := range id.Groups {
		groups[g.fold(api.Binding{Provider: id.Provider, Group: group})] = true
	}
	directory := g.providers.Type(id.Provider) == api.ProviderLDAP
	applies := func(stored api.Binding) bool {
		switch b := g.fold(stored); {
		case b.Provider != id.Provider:
			return false
		case b.Group != "":
			return groups[b]
		case directory && entryID.MatchString(b.Subject):
			return b.Subject == idPrefix+id.ID
		case b.Subject == "*":
			return true
		default:
			return !id.SubjectShared && naming.Matches(b.Subject, subject)
		}
	}
	for role, list := range g.bindingsByRole() {
		if slices.ContainsFunc(list, applies) {
			roles = append(roles, role)
		}
	}
	slices.Sort(roles)
	return roles
}
