package adminapi

import (
	"cmp"
	"net/http"
	"slices"

	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/internal/text/nearest"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// A mistyped namespace must not receive a write. Every route that writes passes [request.inKnownNamespace], which
// finds the namespace in its parameters.

// targetOf returns the namespace that a request writes to; empty if it names none, or need not exist.
func (q *request) targetOf(r *web.Route) string {
	if r.Method == http.MethodGet || !r.Permission.Writes() {
		return ""
	}
	switch r.Path {
	case endpoint.CreateNamespace.FullPath(), endpoint.ReplaceBaseline.FullPath():
		return "" // their handlers decide
	case endpoint.ImportConfigs.FullPath():
		return "" // only its handler sees whether the body is a dump, which names its own namespaces
	case endpoint.CloneConfigs.FullPath():
		return q.Params["to"]
	}
	var target string
	for _, p := range r.Parameters {
		if slices.Contains([]string{"namespace", "namespaceId", "tenant"}, p.Name) {
			target = cmp.Or(q.Params[p.Name], target) // tenant comes last, and overrides namespaceId
		}
	}
	return target
}

// inKnownNamespace runs a write, unless nobody has created or used its namespace and the request does not ask for a
// new one.
func (q *request) inKnownNamespace(id string, permission access.Permission, write func() error) error {
	wish := q.Header.Get(endpoint.NewNamespaceHeader)
	if !slices.Contains([]string{"", endpoint.NamespaceCreate, endpoint.NamespaceImply}, wish) {
		return badValue("", "send create or imply, or leave the header out",
			"header %s is %q", endpoint.NewNamespaceHeader, web.Printable(wish))
	}
	// The write itself refuses an invalid ID, and a caller who must not learn whether the namespace exists.
	if id == "" || naming.CheckNamespace(id) != nil || !q.Has(permission, naming.ServiceKey{Namespace: id}) {
		return write()
	}
	if wish == "" {
		if err := q.requireNamespace(id); err != nil {
			return err
		}
	}
	err := write()
	if err == nil && wish == endpoint.NamespaceCreate {
		q.createUsedNamespace(id)
	}
	return err
}

// requireNamespace refuses a namespace only if this node is certain that it is unknown.
func (q *request) requireNamespace(id string) error {
	if q.namespaceKnown(id) {
		return nil
	}
	if err := q.Backend.Registry.AwaitConsistent(q.Context()); err != nil {
		return err
	}
	if q.namespaceKnown(id) {
		return nil
	}
	if err := q.RequireLists(); err != nil {
		return err
	}
	e := q.noSuchNamespace(id)
	e.Text = "nothing was changed: " + e.Text
	e.Field = "namespace"
	e.Value = id
	create := "create it with rollcall namespace add " + id + ", or with --create-namespace if the command has that flag"
	e.Hint = create + "; rollcall namespace list shows the IDs"
	if meant := q.meantNamespace(id); meant != "" {
		e.Hint = "did you mean " + meant + "? Otherwise, " + create
	}
	return e
}

// namespaceKnown is [request.namespaceExists] that also counts what is left of a use, such as the history of a removed
// configuration.
func (q *request) namespaceKnown(id string) bool {
	if _, err := q.Backend.Registry.Namespace(id); err == nil {
		return true
	}
	return q.Backend.Configs.HasUsed(id) || q.Backend.Registry.StoredServices(id) > 0 ||
		q.namespaceExists(id) || q.countExpiredInOutage(id) > 0
}

// meantNamespace returns the caller's namespace that has an unknown ID as its name, or nearly as its ID; empty: none.
func (q *request) meantNamespace(id string) string {
	const edits = 2 // as for two swapped letters
	ids := q.namespaceIDs(q.Backend.Configs.Counts())
	return cmp.Or(q.namespaceNamed(id, ids), nearest.Typo(id, ids, edits))
}

// createUsedNamespace creates a namespace after a write has put something into it, which a dry run has not. Only an
// administrator can; for other callers the namespace exists by its use.
func (q *request) createUsedNamespace(id string) {
	if !q.Has(access.Admin, naming.ServiceKey{}) || !q.namespaceKnown(id) {
		return
	}
	err := q.decide(consistency.Everything, func(tx *consistency.Tx) error {
		if _, err := q.Backend.Registry.Namespace(id); err == nil {
			return nil
		}
		return q.Backend.Registry.CreateNamespace(q.Context(), tx, naming.Namespace{ID: id, Name: id})
	})
	if err != nil { // the write has succeeded, and the namespace is in use
		problem.Passing(q.Backend.Log, "a namespace in use was not created", "namespace", id, "err", err)
	}
}
