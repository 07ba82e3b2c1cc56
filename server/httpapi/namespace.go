package httpapi

import (
	"errors"
	"slices"
	"strings"

	"rollcall/naming"
	"rollcall/server/access"
)

// faulty reports whether an error has one of these faults.
func faulty(err error, faults ...naming.Fault) bool {
	invalid, ok := errors.AsType[*naming.InvalidError](err)
	return ok && slices.Contains(faults, invalid.Fault)
}

// namespaceJSON encodes a namespace. v3 has another id for the default one, and other types.
func namespaceJSON(n naming.Namespace, configs map[string]int, v3 bool) raw {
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
	return object("namespace", id, "namespaceShowName", n.Name, "namespaceDesc", nullable(n.Description), "quota", quota, "configCount", configs[n.ID], "type", kind)
}

// namespaces lists those in which the caller may read something.
func (s *Server) namespaces(q *request) (any, error) {
	list, visible := q.registry.Namespaces(), q.pass.Visible()
	if visible != nil {
		list = slices.DeleteFunc(list, func(n naming.Namespace) bool { return !visible(naming.ServiceKey{Namespace: n.ID}) })
	}
	configs := q.configs.Counts()
	return array(list, func(n naming.Namespace) raw { return namespaceJSON(n, configs, q.isV3()) }), nil
}

func (s *Server) namespace(q *request) (any, error) {
	n, err := s.visibleNamespace(q)
	return namespaceJSON(n, q.configs.Counts(), q.isV3()), err
}

// visibleNamespace returns the namespace that a request names.
func (s *Server) visibleNamespace(q *request) (naming.Namespace, error) {
	id := q.Text("namespaceId", naming.DefaultNamespace)
	if err := q.pass.Require(access.ReadService, naming.ServiceKey{Namespace: id}); err != nil {
		return naming.Namespace{}, err
	}
	return q.registry.Namespace(id)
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
		_, err := q.registry.Namespace(id)
		return err == nil && id != naming.DefaultNamespace, nil
	case q.Word("show") == "all":
		id, ok := q.params["namespaceId"]
		if !ok {
			return nil, q.lacks("namespaceId")
		}
		n, err := s.visibleNamespace(q)
		return namespaceJSON(n, q.configs.Counts(), q.isV3() && id != ""), err // an empty id is answered with one
	}
	all, err := s.namespaces(q)
	if q.isV3() {
		return object("code", 200, "message", nil, "data", all, "noRight", false), err
	}
	return restResult(all), err
}

// namespaceForm reads a namespace from parameters with these names. An id with blanks is
// refused, not trimmed.
func (q *request) namespaceForm(id, name string) naming.Namespace {
	return naming.Namespace{ID: q.Text(id, ""), Name: q.Text(name, ""), Description: q.Text("namespaceDesc", "")}
}

func (s *Server) createNamespaceV1(q *request) (any, error) {
	err := q.registry.CreateNamespace(q.Context(), q.namespaceForm("customNamespaceId", "namespaceName"))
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
	err := q.registry.UpdateNamespace(q.Context(), n)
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
	err := q.registry.CreateNamespace(q.Context(), n)
	if strings.Contains(q.URL.Path, "/v2/") && faulty(err, naming.FaultNamespaceExists) && n.ID != naming.DefaultNamespace {
		err = invalid("namespaceId", "the namespaceId is existed, namespaceId: "+n.ID)
	}
	return true, err
}

func (s *Server) updateNamespace(q *request) (any, error) {
	return true, q.registry.UpdateNamespace(q.Context(), q.namespaceForm("namespaceId", "namespaceName"))
}

func (s *Server) deleteNamespace(q *request) (any, error) {
	return true, q.registry.DeleteNamespace(q.Context(), q.Text("namespaceId", ""))
}

func (s *Server) countNamespace(q *request) (any, error) {
	if _, err := q.registry.Namespace(q.Text("namespaceId", "")); err != nil {
		return 0, nil //nolint:nilerr // that it is unknown is the answer
	}
	return 1, nil
}

func (s *Server) namespaceExists(q *request) (any, error) {
	_, err := q.registry.Namespace(q.Text("customNamespaceId", ""))
	return err == nil, nil
}
