package migrate

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/naming"
)

var (
	nacosResource = regexp.MustCompile(`^[^:]*:.+:(\*|(naming|config|ai)/.+)$`)
	// A comma would divide the name in a list of roles.
	notOfRoleName = regexp.MustCompile(`[,:/\pZ\pC]`)
)

// importedRole is a role of Nacos as it exists here.
type importedRole struct {
	name  string
	empty bool       // it gives no permission
	known bool       // it was imported before
	rules []api.Rule // at Nacos
}

// copyRoles copies the rules of all roles, and returns the roles by their names at Nacos.
func (i *userImport) copyRoles(ctx context.Context) (map[string]importedRole, error) {
	here, rules := i.roles, i.nacosRules()
	out := map[string]importedRole{account.RoleAdmin: {name: account.RoleAdmin}}
	given := make(map[string]bool)
	for _, name := range i.known {
		given[name] = true
	}
	for _, role := range slices.Sorted(maps.Keys(rules)) {
		if name, known := i.known[role]; known {
			empty := len(rules[role]) == 0 && account.BuiltIn(name) == ""
			out[role] = importedRole{name: name, empty: empty, known: true, rules: rules[role]}
			continue
		}
		name := role
		for n := 1; given[name] || !i.fits(name, rules[role], here) || name != role && rules[name] != nil; n++ {
			name = "nacos-" + notOfRoleName.ReplaceAllString(role, "-")
			if n > 1 {
				name += "-" + strconv.Itoa(n)
			}
		}
		given[name] = true
		if name != role {
			i.note("role %s is called %s here: its name is invalid or stands for other permissions", role, name)
		}
		empty := true
		for _, r := range rules[role] {
			if err := i.addRule(ctx, here, name, r); err != nil {
				i.leaveOut("rule %s %s of role %s is left out: %v", r.Action, r.Resource, role, err)
			} else {
				empty = false
			}
		}
		out[role] = importedRole{name: name, empty: empty, rules: rules[role]}
	}
	return out, ctx.Err()
}

func (i *userImport) addRule(ctx context.Context, here []api.Role, role string, r api.Rule) error {
	if slices.ContainsFunc(here, func(h api.Role) bool { return h.Name == role && hasRules(h.Rules, []api.Rule{r}) }) {
		i.rules.present++
	} else {
		i.rules.missing++
	}
	if i.dryRun {
		return nil
	}
	return i.to.AddRule(ctx, role, r)
}

// nacosRules returns the rules that can be copied, for each role but that of administrators. No list is nil.
func (i *userImport) nacosRules() map[string][]api.Rule {
	rules := make(map[string][]api.Rule)
	for _, r := range i.from.Roles {
		rules[r.Name] = []api.Rule{}
	}
	for _, p := range i.from.Permissions {
		if why := unusableRule(p.Rule, i.from.V3); why == "" {
			rules[p.Role] = append(rules[p.Role], p.Rule)
		} else if p.Role != account.RoleAdmin {
			i.leaveOut("rule %s %s of role %s is left out: %s; see `rollcall role allow`", p.Action, p.Resource, p.Role, why)
		}
	}
	delete(rules, account.RoleAdmin)
	return rules
}

// unusableRule returns why a rule of Nacos would mean something else here, or nothing.
func unusableRule(r api.Rule, v3 bool) string {
	namespace, _, _ := strings.Cut(r.Resource, ":")
	switch {
	case strings.ContainsAny(r.Resource, `\|?+^$()[]{}`):
		return "it is a regular expression, and here only * stands for other text"
	case !nacosResource.MatchString(r.Resource) || strings.TrimSpace(r.Resource) != r.Resource ||
		!slices.Contains([]string{"r", "w", "rw"}, r.Action):
		return "it must be r, w or rw on NAMESPACE:GROUP:* or NAMESPACE:GROUP:KIND/NAME, " +
			"where KIND is naming, config or ai"
	case !v3 && naming.Matches(namespace, naming.DefaultNamespace) && !naming.Matches(namespace, ""):
		return "it would cover the namespace public, which it does not in Nacos 2.x"
	}
	return ""
}

// fits reports whether a role can get these rules under a name, without a new permission for anybody.
func (i *userImport) fits(name string, rules []api.Rule, here []api.Role) bool {
	builtIn := []string{account.RoleAdmin, "admin", account.RoleOperator, account.RoleMonitor, account.RoleReader, account.RoleWriter}
	if name == "" || notOfRoleName.MatchString(name) || slices.Contains(builtIn, name) {
		return false
	}
	at := slices.IndexFunc(here, func(r api.Role) bool { return r.Name == name })
	if at < 0 {
		return true
	}
	held := len(here[at].Bindings) > 0 || slices.ContainsFunc(i.users, func(u api.User) bool { return slices.Contains(u.Roles, name) })
	return hasRules(rules, here[at].Rules) && (!held || hasRules(here[at].Rules, rules))
}

// hasRules reports whether all has each action of some on the same resource.
func hasRules(all, some []api.Rule) bool {
	for _, r := range some {
		for _, action := range r.Action {
			if !slices.ContainsFunc(all, func(x api.Rule) bool { return spelled(x) == spelled(r) && strings.ContainsRune(x.Action, action) }) {
				return false
			}
		}
	}
	return true
}

// spelled returns the resource of a rule with the name of the default namespace.
func spelled(r api.Rule) string {
	namespace, rest, _ := strings.Cut(r.Resource, ":")
	return cmp.Or(namespace, naming.DefaultNamespace) + ":" + rest
}
