package adminapi

import (
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/internal/web"
)

func switchRoutes() []route {
	return []route{
		call("GET", "switches", access.ReadOperator, "All switches with value, default, description and whether they have an effect", listSwitches),
		call("PUT", "switches", access.WriteOperator, "Set a switch on all nodes, or on this one", setSwitch),
		call("DELETE", "switches", access.WriteOperator, "Return a switch to its default", resetSwitch),
	}
}

func listSwitches(q *request, _, _ none) (api.List[api.Switch], error) {
	all := q.Backend.Registry.SwitchList()
	return api.List[api.Switch]{Items: all, Total: len(all)}, nil
}

func setSwitch(q *request, s api.SwitchName, c api.SwitchChange) (api.Switch, error) {
	if _, err := q.findSwitch(s.Name); err != nil {
		return api.Switch{}, err
	}
	if c.Value == "" {
		return api.Switch{}, invalid("reset the switch to get its default", "the value of %s is empty", s.Name)
	}
	if err := q.Backend.Registry.ChangeSwitch(q.Context(), s.Name, c.Value, c.Local); err != nil {
		return api.Switch{}, err
	}
	return q.findSwitch(s.Name)
}

func resetSwitch(q *request, s api.SwitchName, _ none) (api.Switch, error) {
	if _, err := q.findSwitch(s.Name); err != nil {
		return api.Switch{}, err
	}
	if err := q.Backend.Registry.ResetSwitch(q.Context(), s.Name); err != nil {
		return api.Switch{}, err
	}
	return q.findSwitch(s.Name)
}

func (q *request) findSwitch(name string) (api.Switch, error) {
	all := q.Backend.Registry.SwitchList()
	if n := slices.IndexFunc(all, func(s api.Switch) bool { return s.Name == name }); n >= 0 {
		return all[n], nil
	}
	distance := func(s api.Switch) int {
		return levenshtein.ComputeDistance(strings.ToLower(naming.Clip(name)), strings.ToLower(s.Name))
	}
	nearest := slices.MinFunc(all, func(a, b api.Switch) int { return distance(a) - distance(b) })
	return api.Switch{}, &api.Error{
		Code: api.CodeNotFound, Text: "there is no switch " + web.Printable(name), Hint: "the nearest is " + nearest.Name + "; rollcall switch list shows all",
	}
}
