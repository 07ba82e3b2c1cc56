package adminapi

import (
	"fmt"
	"strings"

	"github.com/agnivade/levenshtein"

	"rollcall/api"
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
	var elsewhere []string
	typed := strings.ToLower(svc.Name)
	least := max(1, len(typed)/3) + 1
	for _, k := range q.Backend.Registry.Search(naming.Search{Visible: q.Visible()}) {
		switch {
		case k.Name == svc.Name:
			elsewhere = append(elsewhere, place(k))
		case k.Namespace == svc.Namespace && max(len(k.Name)-len(typed), len(typed)-len(k.Name)) < least:
			if distance := levenshtein.ComputeDistance(typed, strings.ToLower(k.Name)); distance < least {
				least, e.Hint = distance, "did you mean "+k.Name+" in "+place(k)+"?"
			}
		}
	}
	if more := len(elsewhere) - maxElsewhere; more > 0 {
		elsewhere = append(elsewhere[:maxElsewhere], fmt.Sprintf("%d more", more))
	}
	if elsewhere != nil {
		e.Hint = "the name exists in " + strings.Join(elsewhere, ", ")
	}
	return e
}
