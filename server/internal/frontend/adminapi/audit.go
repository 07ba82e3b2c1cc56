package adminapi

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
	"rollcall/server/internal/request/paging"
)

func auditRoutes() []route {
	return []route{
		call(endpoint.ListAudit, access.ReadOperator, "Changes by operators, the newest first", listAudit),
	}
}

func listAudit(q *request, query api.AuditQuery, _ none) (list api.List[api.AuditLine], err error) {
	size, after, err := paging.Read[string](query.Page)
	if err != nil {
		return list, err
	}
	if !query.Until.IsZero() && query.Until.Before(query.Since) {
		return list, conflictingValue("until", "exchange them", "parameter until is before since")
	}
	if isAdminKind(query.Kind) {
		if err := q.Require(access.Admin, naming.ServiceKey{}); err != nil {
			return list, err
		}
	}
	lines := slices.DeleteFunc(q.Backend.Audit.Lines(query), func(l api.AuditLine) bool { return !q.mayRead(&l) })
	if kinds := api.AuditKinds(); len(lines) == 0 && query.Kind != "" && !slices.Contains(kinds, query.Kind) {
		return list, badValue("kind", listKnown("kinds", kinds), "parameter kind is %q", web.Printable(query.Kind))
	}
	end := len(lines)
	if after != "" {
		end, _ = slices.BinarySearchFunc(lines, after, func(l api.AuditLine, id string) int { return strings.Compare(l.ID, id) })
	}
	begin := max(0, end-size)
	list = api.List[api.AuditLine]{Items: append([]api.AuditLine{}, lines[begin:end]...), Total: len(lines)}
	list.Partial = q.auditIsPartial(query)
	slices.Reverse(list.Items)
	for n := range list.Items {
		q.Backend.Audit.Reword(&list.Items[n])
	}
	if begin > 0 {
		list.Next = paging.Cursor(lines[begin].ID)
	}
	return list, nil
}

// isAdminKind reports whether only administrators may read the entries of a kind.
func isAdminKind(kind string) bool {
	return slices.Contains([]string{api.AuditUser, api.AuditRole, api.AuditToken, api.AuditKey, api.AuditRestore}, kind)
}

// auditIsPartial reports whether a query can match entries that the caller may not read.
func (q *request) auditIsPartial(query api.AuditQuery) bool {
	if q.Has(access.Admin, naming.ServiceKey{}) {
		return false
	}
	widest := api.AuditLine{
		Kind: query.Kind, Namespace: cmp.Or(query.Namespace, "*"), Group: cmp.Or(query.Group, "*"),
		Service: query.Service, Name: cmp.Or(query.DataID, "*"),
	}
	ofServices := []string{api.AuditService, api.AuditCluster, api.AuditInstance, api.AuditOverride, api.AuditDrain, api.AuditHealth}
	switch {
	case query.DataID != "":
		widest.Kind = api.AuditConfiguration
	case slices.Contains(ofServices, query.Kind):
		widest.Service = cmp.Or(query.Service, "*")
	}
	return !q.mayRead(&widest)
}

// mayRead reports whether the caller may read the thing that a line is about.
func (q *request) mayRead(l *api.AuditLine) bool {
	switch {
	case q.Backend.Accounts.Observes():
		return true
	case l.Service != "":
		return q.Caller().May(access.ReadService, naming.ServiceKey{Namespace: l.Namespace, Group: l.Group, Name: l.Service})
	case l.Kind == api.AuditConfiguration:
		return q.Backend.Accounts.MentionsConfig(q.Caller(), naming.ServiceKey{Namespace: l.Namespace, Group: l.Group, Name: l.Name})
	case l.Kind == api.AuditProposal: // the entry does not identify each of its configurations
		return q.Backend.Accounts.MentionsConfig(q.Caller(), naming.ServiceKey{Namespace: l.Namespace, Group: "*", Name: "*"})
	}
	return slices.Contains([]string{api.AuditSwitch, api.AuditNamespace, api.AuditNode, api.AuditRequest, api.AuditMute}, l.Kind) ||
		q.Caller().May(access.Admin, naming.ServiceKey{})
}
