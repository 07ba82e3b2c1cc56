package selection

import (
	"fmt"

	"rollcall/api"
	"rollcall/internal/text/nearest"
	"rollcall/naming"
)

// NotFound returns the error for an address at which no instance passes a filter. Its hint has the nearest of
// all instances of the service.
func NotFound(svc naming.ServiceKey, a Address, all []api.Instance) *api.Error {
	e := &api.Error{
		Code: api.CodeNotFound, Text: fmt.Sprintf("service %s has no instance %s", svc.Grouped(), a),
		Hint: "it has no instances at all; rollcall events shows removed ones",
	}
	var addresses []string
	for _, i := range all {
		if a.Matches(i.IP, i.Port) {
			e.Text += " that passes the filter"
			e.Hint = fmt.Sprintf("%s is %s and in cluster %s: check cluster, state and selector", i.Address, i.State, i.Cluster)
			return e
		}
		addresses = append(addresses, i.Address)
	}
	if len(all) > 0 {
		e.Hint = "the nearest is " + nearest.Name(a.String(), addresses) + "; rollcall instance list shows all"
	}
	return e
}
