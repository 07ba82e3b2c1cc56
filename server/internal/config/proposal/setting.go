package proposal

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/approval"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// maxExcept is the length of the list of excepted groups in bytes. An audit entry shows it whole.
const maxExcept = 800

// Setting returns the setting of a namespace.
func (s *Store) Setting(namespace string) approval.Setting {
	return approval.Read(s.records.Record(approval.Key(namespace)))
}

// Namespaces returns the namespaces that have approval.
func (s *Store) Namespaces() (ids []string) {
	for _, r := range s.records.Records(naming.ServiceKey{}, consistency.CollectionApproval) {
		ids = append(ids, r.Name)
	}
	return ids
}

// CheckSetting returns the reason why [Store.Configure] would refuse a change.
func (s *Store) CheckSetting(namespace string, c api.NamespaceChange) error {
	_, err := s.changed(namespace, s.Setting(namespace), c)
	return err
}

// Configure applies the fields of a change that concern approval.
func (s *Store) Configure(ctx context.Context, tx *consistency.Tx, namespace string, c api.NamespaceChange) error {
	return tx.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		before := s.Setting(namespace)
		after, err := s.changed(namespace, before, c)
		if err != nil || after == before {
			return err
		}
		note := &consistency.Note{Key: approval.Key(namespace), Action: "changed", Before: before, After: after}
		u := consistency.Update{RecordKey: note.Key, IfVersion: &before.Version, Delete: after.Approvers == "", Note: note}
		if !u.Delete {
			u.Value, _ = json.Marshal(after) // strings have no error
		}
		return tx.Update(ctx, u)
	})
}

// changed returns a setting after a change, or the reason for refusing that.
func (s *Store) changed(namespace string, setting approval.Setting, c api.NamespaceChange) (approval.Setting, error) {
	setting.Approvers = *cmp.Or(c.Approvers, &setting.Approvers)
	except := *cmp.Or(c.ApprovalExcept, &setting.Except)
	setting.Except = ""
	if setting.Approvers == "" {
		if c.ApprovalExcept != nil && except != "" {
			return setting, invalid("approvalExcept", naming.RuleConflict, "turn approval on with --approvers ROLE",
				"approvalExcept is %q, but changes in %s need no approval", naming.Clip(except), namespace)
		}
		return setting, nil
	}
	if !s.accounts.HasLogins() {
		return setting, conflict("create users first: see rollcall user add", "approval needs accounts, and this cluster has none")
	}
	if !slices.ContainsFunc(s.accounts.Roles(), func(r api.Role) bool { return r.Name == setting.Approvers }) {
		e := invalid("approvers", naming.RuleUnknown, "rollcall role list shows the roles",
			"approvers is %q: there is no such role", naming.Clip(setting.Approvers))
		e.Value = naming.Clip(setting.Approvers)
		return setting, e
	}
	var err error
	setting.Except, err = groupList(namespace, except)
	return setting, err
}

// groupList returns a list of groups sorted, without spaces and without repetitions.
func groupList(namespace, list string) (string, error) {
	if list == "" {
		return "", nil
	}
	groups := strings.Split(list, ",")
	for n, group := range groups {
		groups[n] = strings.TrimSpace(group)
		if err := appconfig.CheckKey(naming.ServiceKey{Namespace: namespace, Group: groups[n], Name: "any"}); err != nil {
			return "", invalid("approvalExcept", naming.RuleFormat, "list whole names of groups, separated by commas",
				"approvalExcept has %q: %v", naming.Clip(group), err)
		}
	}
	slices.Sort(groups)
	list = strings.Join(slices.Compact(groups), ",")
	if len(list) > maxExcept {
		e := invalid("approvalExcept", naming.RuleLength, "except fewer groups", "approvalExcept has %d bytes: the limit is %d", len(list), maxExcept)
		e.Limit = maxExcept
		return "", e
	}
	return list, nil
}
