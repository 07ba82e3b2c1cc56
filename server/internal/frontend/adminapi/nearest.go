package adminapi

import (
	"fmt"
	"strings"

	"rollcall/api"
	"rollcall/internal/nearest"
	"rollcall/naming"
)

// maxElsewhere is the number of namespaces and groups that a hint lists.
const maxElsewhere = 3

// noSuchService returns the error for an unknown service. Its hint says where the name exists, or else the
// nearest name, among the services that the caller may read. It examines every service.
func (q *request) noSuchService(svc naming.ServiceKey) *api.Error {
	e := &api.Error{
		Code: api.CodeNotFound, Text: fmt.Sprintf("there is no service %s in group %s of namespace %s", svc.Name, svc.Group, svc.Namespace),
		Hint: "check the name, the group and the namespace (an id, not a name): rollcall service list shows the services",
	}
	place := func(k naming.ServiceKey) string { return "group " + k.Group + " of namespace " + k.Namespace }
	var elsewhere, names []string
	groups := make(map[string]string) // the first group of each name in the namespace
	for _, k := range q.Backend.Registry.Search(naming.Search{Visible: q.Visible()}) {
		switch {
		case k.Name == svc.Name:
			elsewhere = append(elsewhere, place(k))
		case k.Namespace == svc.Namespace && groups[k.Name] == "":
			names, groups[k.Name] = append(names, k.Name), k.Group
		}
	}
	if name := nearest.Typo(svc.Name, names, 1); name != "" {
		e.Hint = "did you mean " + name + " in " + place(naming.ServiceKey{Namespace: svc.Namespace, Group: groups[name]}) + "?"
	}
	if more := len(elsewhere) - maxElsewhere; more > 0 {
		elsewhere = append(elsewhere[:maxElsewhere], fmt.Sprintf("%d more", more))
	}
	if elsewhere != nil {
		e.Hint = "the name exists in " + strings.Join(elsewhere, ", ")
	}
	return e
}
