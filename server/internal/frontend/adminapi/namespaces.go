package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/nearest"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/request/paging"
)

func namespaceRoutes() []route {
	return []route{
		call(endpoint.ListNamespaces, access.LoggedIn,
			"Namespaces with their usage, also those that only have services or configurations", listNamespaces),
		call(endpoint.CreateNamespace, access.Admin, "Create a namespace", createNamespace),
		call(endpoint.ChangeNamespace, access.Admin,
			"Change the name, the description, the production mark or the approval of a namespace", changeNamespace),
		call(endpoint.DeleteNamespace, access.Admin,
			"Delete a namespace that has no services and no configurations", decided(deleteNamespace)),
	}
}

func listNamespaces(q *request, p api.Page, _ none) (api.List[api.Namespace], error) {
	if err := q.RequireLists(); err != nil {
		return api.List[api.Namespace]{}, err
	}
	configs := q.Backend.Configs.Counts()
	ids, err := paging.List(q.namespaceIDs(configs), p, func(id string) string { return id })
	out := api.List[api.Namespace]{Items: make([]api.Namespace, len(ids.Items)), Total: ids.Total, Next: ids.Next}
	for n := 0; n < len(ids.Items) && err == nil; n++ {
		out.Items[n], err = q.describeNamespace(ids.Items[n], configs)
	}
	return out, err
}

// namespaceIDs returns the sorted namespaces in which the caller may read something. configs has the
// numbers of configurations.
func (q *request) namespaceIDs(configs map[string]int) []string {
	ids := slices.AppendSeq(q.Backend.Registry.NamespacesWithServices(), maps.Keys(configs))
	ids = append(ids, q.Backend.Proposals.Namespaces()...)
	for _, n := range q.Backend.Registry.Namespaces() {
		ids = append(ids, n.ID)
	}
	slices.Sort(ids)
	visible := q.Visible()
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool {
		k := naming.ServiceKey{Namespace: id}
		return !visible.Shows(k) && !q.Backend.Accounts.ListsConfig(q.Caller(), k)
	})
}

// describeNamespace counts only the services and configurations that the caller may read.
func (q *request) describeNamespace(id string, configs map[string]int) (api.Namespace, error) {
	n := q.Backend.Registry.NamespaceUsage(id, q.VisibleIn(id, ""))
	n.Services += q.countExpiredInOutage(id)
	setting := q.Backend.Proposals.Setting(id)
	n.Approvers, n.ApprovalExcept = setting.Approvers, setting.Except
	if configs[id] > 0 {
		n.MCPServers = q.countAI(q.Backend.AI.Servers, id)
		n.Agents = q.countAI(q.Backend.AI.Agents, id)
	}
	lists := q.Backend.Accounts.MentionedConfigs(q.Caller(), id)
	if configs[id] == 0 || lists.ShowsAll() {
		n.Configurations = configs[id]
		return n, nil
	}
	found, err := q.Backend.Configs.Keys(q.Context(), appconfig.Filter{Namespace: id, Visible: lists})
	n.Configurations = len(found)
	return n, err
}

// namespaceExists reports whether a namespace was created, or has a service, a configuration or approval.
func (q *request) namespaceExists(id string) bool {
	n := q.Backend.Registry.NamespaceUsage(id, naming.AllVisible())
	return n.Created || n.Services > 0 || q.Backend.Configs.Counts()[id] > 0 || q.Backend.Proposals.Setting(id).Version != 0
}

// maxNamedNamespaces is the number of namespaces that a hint lists.
const maxNamedNamespaces = 10

// noSuchNamespace returns the error for an unknown namespace. Its hint lists the caller's namespaces, the
// most similar first.
func (q *request) noSuchNamespace(id string) *api.Error {
	e := &api.Error{Code: api.CodeNotFound, Text: "there is no namespace " + id, Hint: "register a service in it, or create it with rollcall namespace add"}
	ids := q.namespaceIDs(q.Backend.Configs.Counts())
	if other := q.namespaceNamed(id, ids); other != "" {
		e.Hint = "use the id " + other + " of the namespace with this name"
		return e
	}
	nearest.Sort(id, ids)
	if more := len(ids) - maxNamedNamespaces; more > 0 {
		ids = append(ids[:maxNamedNamespaces], fmt.Sprintf("and %d more: see rollcall namespace list", more))
	}
	if len(ids) > 0 {
		e.Hint = "the namespaces are " + strings.Join(ids, ", ")
	}
	return e
}

// namespaceNamed returns the one of some namespaces that has a display name; empty: none has.
func (q *request) namespaceNamed(name string, ids []string) string {
	for _, id := range ids {
		if n, _ := q.Backend.Registry.Namespace(id); strings.EqualFold(n.Name, name) { // an error leaves the name empty
			return id
		}
	}
	return ""
}

func createNamespace(q *request, at api.NamespaceQuery, c api.NamespaceChange) (api.Namespace, error) {
	n := naming.Namespace{ID: at.Namespace, Name: *cmp.Or(c.Name, &at.Namespace), Description: *cmp.Or(c.Description, new(""))}
	n.Production = c.Production
	created := false
	out, err := q.withApproval(n.ID, c, func(tx *consistency.Tx) error {
		err := q.Backend.Registry.CreateNamespace(q.Context(), tx, n)
		created = err == nil
		return err
	})
	if err != nil && created && c.Approvers != nil {
		return out, approvalFailed(err, n.ID, "was created, but turning on approval failed")
	}
	return out, err
}

// approvalFailed returns the error for the approval of a namespace, after the write of the namespace has succeeded.
func approvalFailed(err error, id, outcome string) error {
	e := translate(err)
	return &api.Error{
		Code: e.Code, Reason: api.ReasonPartial, Field: "approvers", Text: "namespace " + id + " " + outcome + ": " + e.Text,
		Hint: "repeat the flags for approval with rollcall namespace set " + id,
	}
}

func changeNamespace(q *request, at api.NamespaceQuery, c api.NamespaceChange) (api.Namespace, error) {
	if c == (api.NamespaceChange{}) {
		return api.Namespace{}, missingValue("body", "send name, description, production, unmark, approvers or approvalExcept", "the body changes nothing")
	}
	changed := false
	out, err := q.withApproval(at.Namespace, c, func(tx *consistency.Tx) error {
		if c.Name != nil || c.Description != nil || c.Production != nil || c.Unmark {
			err := q.Backend.Registry.ChangeNamespace(q.Context(), tx, at.Namespace, c)
			changed = err == nil && !tx.Tentative()
			return err
		}
		if !q.namespaceExists(at.Namespace) {
			return q.noSuchNamespace(at.Namespace)
		}
		return nil
	})
	changesApproval := c.Approvers != nil || c.ApprovalExcept != nil
	if err != nil && changed && changesApproval {
		return out, approvalFailed(err, at.Namespace, "was changed, but its approval was not")
	}
	return out, err
}

// withApproval runs a write of a namespace, and then applies the fields of a change that concern approval. It checks
// them first, so that a mistake changes nothing.
func (q *request) withApproval(
	id string, c api.NamespaceChange, write func(*consistency.Tx) error,
) (api.Namespace, error) {
	if c.Unmark && c.Production != nil {
		return api.Namespace{}, conflictingValue("unmark", "send one of them", "body.unmark cannot be combined with body.production")
	}
	if c.Approvers == nil && c.ApprovalExcept == nil {
		return q.namespaceAfter(id, q.decide(consistency.Everything, write))
	}
	if err := naming.CheckNamespace(id); err != nil {
		return q.namespaceAfter(id, err)
	}
	return q.namespaceAfter(id, q.decide(consistency.Everything, func(tx *consistency.Tx) error {
		if err := q.Backend.Proposals.CheckSetting(id, c); err != nil {
			return err
		}
		if err := write(tx); err != nil {
			return err
		}
		return q.Backend.Proposals.Configure(q.Context(), tx, id, c)
	}))
}

// namespaceAfter returns a namespace after a write, or the error of that write with the field names of this API.
func (q *request) namespaceAfter(id string, err error) (api.Namespace, error) {
	if refused, ok := errors.AsType[*naming.InvalidError](err); ok {
		if refused.Fault == naming.FaultNamespaceUnknown {
			return api.Namespace{}, q.notCreated(id)
		}
		return api.Namespace{}, withFieldName(refused)
	}
	if err != nil {
		return api.Namespace{}, err
	}
	return q.describeNamespace(id, q.Backend.Configs.Counts())
}

// notCreated returns the error for a namespace without a record.
func (q *request) notCreated(id string) *api.Error {
	if !q.namespaceExists(id) {
		return q.noSuchNamespace(id)
	}
	return &api.Error{
		Code: api.CodeNotFound, Text: "namespace " + id + " was not created: it is listed while it has services or configurations",
		Hint: "rollcall namespace add creates it, and keeps what it has",
	}
}

func deleteNamespace(q *request, tx *consistency.Tx, at api.NamespaceQuery, _ none) (none, error) {
	id, r := at.Namespace, q.Backend.Registry
	if err := naming.CheckNamespace(id); err != nil {
		return none{}, err
	}
	if id == naming.DefaultNamespace {
		return none{}, conflictingValue("namespace", "name another namespace", "namespace %s is the default one, which always exists", id)
	}
	if err := q.RequireLists(); err != nil {
		return none{}, err
	}
	if services, configs := r.StoredServices(id), q.Backend.Configs.Counts()[id]; services+configs > 0 {
		return none{}, &api.Error{
			Code: api.CodeConflict, Text: fmt.Sprintf("namespace %s is in use (services: %d, configurations: %d)", id, services, configs),
			Hint: fmt.Sprintf("remove them first: see rollcall service list -n %s and rollcall appconfig list -n %s", id, id),
		}
	}
	if open := q.Backend.Proposals.Pending(id); open > 0 {
		return none{}, &api.Error{
			Code: api.CodeConflict, Text: fmt.Sprintf("namespace %s is in use (open proposals: %d)", id, open),
			Hint: "reject them first: see rollcall proposal list -n " + id,
		}
	}
	// Approval is stored apart, and ends last. A deletion that failed in between can be repeated.
	_, err := r.Namespace(id)
	created := err == nil
	if created {
		if err := r.DeleteNamespace(q.Context(), tx, id); err != nil {
			return none{}, err
		}
	} else if q.Backend.Proposals.Setting(id).Approvers == "" {
		return none{}, q.notCreated(id)
	}
	err = q.Backend.Proposals.Configure(q.Context(), tx, id, api.NamespaceChange{Approvers: new("")})
	if err != nil && created {
		e := translate(err)
		return none{}, &api.Error{
			Code: e.Code, Reason: api.ReasonPartial, Field: "approvers", Hint: "repeat the deletion",
			Text: "namespace " + id + " was deleted, but its approval has not ended: " + e.Text,
		}
	}
	return none{}, err
}
