package httpapi

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

// faulty reports whether an error has one of these faults.
func faulty(err error, faults ...naming.Fault) bool {
	invalid, ok := errors.AsType[*naming.InvalidError](err)
	return ok && slices.Contains(faults, invalid.Fault)
}

// namespaceJSON encodes a namespace. v3 has another id for the default one, and other types.
func namespaceJSON(n naming.Namespace, configs int, v3 bool) raw {
	id, kind := n.ID, 2
	if v3 {
		kind = 1
	}
	if n.ID == naming.DefaultNamespace {
		kind = 0
		if !v3 {
			id = ""
		}
	}
	const quota = 200 // of configurations, which tools read (http.md 2.9)
	return object("namespace", id, "namespaceShowName", n.Name, "namespaceDesc", nullable(n.Description), "quota", quota, "configCount", configs, "type", kind)
}

// describeNamespace encodes a namespace that has a total of configurations. It counts only those that the
// caller may read.
func (q *request) describeNamespace(n naming.Namespace, total int, v3 bool) (raw, error) {
	readable := q.guard.ListedConfigs(q.pass.Caller(), n.ID)
	if readable.ShowsAll() {
		return namespaceJSON(n, total, v3), nil
	}
	keys, err := q.configs.Keys(q.Context(), appconfig.Filter{Namespace: n.ID, Visible: readable})
	return namespaceJSON(n, len(keys), v3), err
}

// namespaces lists those in which the caller may read a service or a configuration.
func (s *Server) namespaces(q *request) (any, error) {
	var list []raw
	visible, totals := q.pass.Visible(), q.configs.Counts()
	for _, n := range q.registry.Namespaces() {
		if k := (naming.ServiceKey{Namespace: n.ID}); !visible.Shows(k) && !q.guard.ListsConfig(q.pass.Caller(), k) {
			continue
		}
		described, err := q.describeNamespace(n, totals[n.ID], q.isV3())
		if err != nil {
			return nil, err
		}
		list = append(list, described)
	}
	return array(list, func(n raw) raw { return n }), nil
}

func (s *Server) namespace(q *request) (any, error) { return q.namedNamespace(q.isV3()) }

// namedNamespace encodes the namespace in the parameter namespaceId.
func (q *request) namedNamespace(v3 bool) (raw, error) {
	n, err := q.readNamespace(q.Text("namespaceId", naming.DefaultNamespace))
	if err != nil {
		return nil, err
	}
	return q.describeNamespace(n, q.configs.Counts()[n.ID], v3)
}

// readNamespace returns a namespace in which the caller may read a service or a configuration. It refuses
// other ids whether or not they exist.
func (q *request) readNamespace(id string) (naming.Namespace, error) {
	if k := (naming.ServiceKey{Namespace: id}); !q.pass.Caller().May(access.ReadConfig, k) {
		if err := q.pass.Require(access.ReadService, k); err != nil {
			return naming.Namespace{}, err
		}
	}
	return q.registry.Namespace(id)
}

// hasNamespace reports whether a namespace exists, with the refusals of readNamespace.
func (q *request) hasNamespace(id string) (bool, error) {
	_, err := q.readNamespace(id)
	if faulty(err, naming.FaultNamespaceUnknown) {
		return false, nil
	}
	return err == nil, err
}

// namespacesV1 has three results, which parameters select.
func (s *Server) namespacesV1(q *request) (any, error) {
	check, err := q.Boolean("checkNamespaceIdExist", false)
	switch {
	case err != nil:
		return nil, err
	case check:
		if err := q.pass.Require(access.LoggedIn, naming.ServiceKey{}); err != nil {
			return nil, err
		}
		id, ok := q.params["customNamespaceId"]
		if !ok {
			return nil, q.lacks("customNamespaceId")
		}
		exists, err := q.hasNamespace(id)
		return exists && id != naming.DefaultNamespace, err
	case q.Word("show") == "all":
		id, ok := q.params["namespaceId"]
		if !ok {
			return nil, q.lacks("namespaceId")
		}
		return q.namedNamespace(q.isV3() && id != "") // an empty id is answered with one
	}
	var message any // Nacos needs no credentials for the list, so tools expect the status 200
	if why, refused := access.Refused(q.pass.Require(access.LoggedIn, naming.ServiceKey{})); refused {
		if why.Busy {
			return nil, why
		}
		message = "The list is empty because credentials are missing or invalid: " + why.Text
	}
	all, err := s.namespaces(q)
	fields := []any{"code", http.StatusOK, "message", message, "data", all}
	if q.isV3() {
		fields = append(fields, "noRight", false)
	}
	return object(fields...), err
}

// namespaceForm reads a namespace from parameters with these names. An id with blanks is
// refused, not trimmed.
func (q *request) namespaceForm(id, name string) naming.Namespace {
	return naming.Namespace{ID: q.Text(id, ""), Name: q.Text(name, ""), Description: q.Text("namespaceDesc", "")}
}

func (s *Server) createNamespaceV1(q *request) (any, error) {
	err := q.addNamespace(q.namespaceForm("customNamespaceId", "namespaceName"))
	if faulty(err, naming.FaultNamespaceExists) {
		return false, nil
	}
	return true, err
}

func (s *Server) updateNamespaceV1(q *request) (any, error) {
	n := q.namespaceForm("namespace", "namespaceShowName")
	if naming.CheckNamespaceName(n.Name) != nil {
		return false, nil //nolint:nilerr // the protocol reports the error in this way
	}
	err := q.replaceNamespace(n)
	if faulty(err, naming.FaultNamespaceUnknown, naming.FaultNamespace) {
		return false, nil
	}
	return true, err
}

// createNamespace creates a namespace in v2 and v3, which differ in the errors.
func (s *Server) createNamespace(q *request) (any, error) {
	id := "namespaceId"
	if strings.Contains(q.URL.Path, "/v3/console/") {
		id = "customNamespaceId"
	}
	n := q.namespaceForm(id, "namespaceName")
	invalid := func(field, text string) error {
		return &naming.InvalidError{Fault: naming.FaultNamespace, Field: field, Text: text}
	}
	if strings.Contains(q.URL.Path, "/v3/admin/") {
		if n.ID != "" && naming.CheckNamespace(n.ID) != nil {
			return nil, invalid(id, "namespaceId ["+naming.Clip(n.ID)+"] mismatch the pattern")
		}
		if naming.CheckNamespaceName(n.Name) != nil {
			return nil, invalid("namespaceName", "namespaceName ["+naming.Clip(n.Name)+"] contains illegal char")
		}
	}
	err := q.addNamespace(n)
	if strings.Contains(q.URL.Path, "/v2/") && faulty(err, naming.FaultNamespaceExists) && n.ID != naming.DefaultNamespace {
		err = invalid("namespaceId", "the namespaceId is existed, namespaceId: "+n.ID)
	}
	return true, err
}

func (s *Server) updateNamespace(q *request) (any, error) {
	return true, q.replaceNamespace(q.namespaceForm("namespaceId", "namespaceName"))
}

func (s *Server) deleteNamespace(q *request) (any, error) {
	return true, q.decide(func(tx *consistency.Tx) error {
		return q.registry.DeleteNamespace(q.Context(), tx, q.Text("namespaceId", ""))
	})
}

func (s *Server) countNamespace(q *request) (any, error) {
	if exists, err := q.hasNamespace(q.Text("namespaceId", "")); !exists {
		return 0, err
	}
	return 1, nil
}

func (s *Server) namespaceExists(q *request) (any, error) {
	return q.hasNamespace(q.Text("customNamespaceId", ""))
}

func (q *request) addNamespace(n naming.Namespace) error {
	return q.decide(func(tx *consistency.Tx) error { return q.registry.CreateNamespace(q.Context(), tx, n) })
}

// replaceNamespace replaces the name and the description of a namespace.
func (q *request) replaceNamespace(n naming.Namespace) error {
	c := api.NamespaceChange{Name: &n.Name, Description: &n.Description}
	return q.decide(func(tx *consistency.Tx) error { return q.registry.ChangeNamespace(q.Context(), tx, n.ID, c) })
}
