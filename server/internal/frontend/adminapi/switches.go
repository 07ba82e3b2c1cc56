package adminapi

import (
	"slices"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/nearest"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

func switchRoutes() []route {
	return []route{
		call(endpoint.ListSwitches, access.ReadOperator,
			"All switches with value, default, description and whether they have an effect", listSwitches),
		call(endpoint.SetSwitch, access.WriteOperator, "Set a switch on all nodes, or on this one", setSwitch),
		call(endpoint.ResetSwitch, access.WriteOperator,
			"Return a switch to its default, or end its local value on this node", resetSwitch),
	}
}

func listSwitches(q *request, _, _ none) (api.List[api.Switch], error) {
	all, missing := q.Backend.Overview.Switches(q.Context())
	return api.List[api.Switch]{Items: all, Total: len(all), Missing: missing}, nil
}

func setSwitch(q *request, s api.SwitchName, c api.SwitchChange) (api.Switch, error) {
	if err := q.requireSwitch(s.Name); err != nil {
		return api.Switch{}, err
	}
	if c.Value == "" {
		return api.Switch{}, missingValue("value", "reset the switch to get its default", "the value of %s is empty", s.Name)
	}
	if err := q.Backend.Registry.ChangeSwitch(q.Context(), s.Name, c.Value, c.Local); err != nil {
		return api.Switch{}, err
	}
	return q.describeSwitch(s.Name), nil
}

func resetSwitch(q *request, s api.SwitchReset, _ none) (api.Switch, error) {
	if err := q.requireSwitch(s.Name); err != nil {
		return api.Switch{}, err
	}
	if s.Local {
		q.Backend.Registry.ResetLocalSwitch(q.Context(), s.Name)
	} else if err := q.Backend.Registry.ResetSwitch(q.Context(), s.Name); err != nil {
		return api.Switch{}, err
	}
	return q.describeSwitch(s.Name), nil
}

// describeSwitch returns an existing switch with the local values of all nodes.
func (q *request) describeSwitch(name string) api.Switch {
	all, missing := q.Backend.Overview.Switches(q.Context())
	s := all[slices.IndexFunc(all, func(s api.Switch) bool { return s.Name == name })]
	s.Missing = missing
	return s
}

func (q *request) requireSwitch(name string) error {
	var names []string
	for _, s := range q.Backend.Registry.SwitchList() {
		names = append(names, s.Name)
	}
	if slices.Contains(names, name) {
		return nil
	}
	return &api.Error{
		Code: api.CodeNotFound, Text: "there is no switch " + web.Printable(name),
		Hint: "the nearest is " + nearest.Name(name, names) + "; rollcall switch list shows all",
	}
}
