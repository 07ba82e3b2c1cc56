package proposal

import (
	"slices"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// reportIncomplete reports the proposals whose approval has not published all versions.
func (s *Store) reportIncomplete() {
	var incomplete []problem.Subject
	for _, p := range s.current() {
		if p.state() != api.ProposalApproved {
			continue
		}
		if written := s.progressOf(p); !written.complete(p) {
			about := problem.Subject{Name: p.id, Key: naming.ServiceKey{Namespace: p.Namespace}}
			incomplete = append(incomplete, about)
			problem.ProposalIncomplete.Raise(s.log, about, "namespace", p.Namespace, "written", len(written.items), "size", len(p.Items))
		}
	}
	problem.ProposalIncomplete.EndIf(s.log, func(about problem.Subject) bool { return !slices.Contains(incomplete, about) })
}

// approversProbe returns a function that reports the namespaces in which nobody can approve. It reads the accounts
// again only after they have changed.
func (s *Store) approversProbe() func() {
	staffed := make(map[problem.Subject]bool)
	var changes uint64
	return func() {
		if now := s.accounts.Changes(); now != changes {
			changes = now
			clear(staffed)
		}
		var missing []problem.Subject
		for _, namespace := range s.Namespaces() {
			about := problem.Subject{Name: s.Setting(namespace).Approvers, Key: naming.ServiceKey{Namespace: namespace}}
			if _, known := staffed[about]; !known {
				staffed[about] = s.hasApprover(about.Name, namespace)
			}
			if !staffed[about] {
				missing = append(missing, about)
				problem.ApproversMissing.Raise(s.log, about, "namespace", namespace)
			}
		}
		problem.ApproversMissing.EndIf(s.log, func(about problem.Subject) bool { return !slices.Contains(missing, about) })
	}
}

// hasApprover reports whether a role has a user who may write in a namespace, or a binding to an identity provider,
// whose people are unknown until they log in.
func (s *Store) hasApprover(role, namespace string) bool {
	bound := func(r api.Role) bool { return r.Name == role && len(r.Bindings) > 0 }
	approves := func(u api.User) bool {
		return slices.Contains(u.Roles, role) && s.accounts.UserMayWrite(u.Name)(naming.ServiceKey{Namespace: namespace})
	}
	return slices.ContainsFunc(s.accounts.Roles(), bound) || slices.ContainsFunc(s.accounts.Users(), approves)
}
