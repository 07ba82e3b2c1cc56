package access

import (
	"slices"
	"time"

	"rollcall/internal/account"

	"rollcall/naming"
)

// rights are what a caller may do at one time.
type rights struct {
	change               uint64    // see Guard.changes
	until                time.Time // when they must be read again without a change; zero: never
	why                  *RefusedError
	admin, operate, seen bool // seen: may read what operators read
	unguarded            bool // the own machine before the first user: may read the state of the node
	rules                []account.Rule
}

// add adds the rights of a role, which may be built in or have rules, or both.
func (r *rights) add(role string, rules []account.Rule) {
	everywhere, builtIn := account.BuiltInRule(role)
	if !builtIn {
		r.rules = append(r.rules, rules...)
		return
	}
	r.admin = r.admin || role == account.RoleAdmin
	r.operate = r.operate || role == account.RoleAdmin || role == account.RoleOperator
	r.seen = r.seen || r.operate || role == account.RoleMonitor
	r.rules = slices.Concat([]account.Rule{everywhere}, rules, r.rules) // the widest first
}

func (r *rights) allow(p Permission, k naming.ServiceKey) bool {
	switch p {
	case Open:
		return true
	case LoggedIn:
		return len(r.rules) > 0 || r.why == errRights
	case ReadService, WriteService, Publish:
		for n := range r.rules {
			if r.rules[n].Covers(account.KindNaming, k, p != ReadService) {
				return true
			}
		}
	case ReadConfig, WriteConfig:
		return slices.ContainsFunc(r.rules, func(x account.Rule) bool { return x.Covers(account.KindConfig, k, p == WriteConfig) })
	case ReadOperator:
		return r.seen || r.unguarded
	case ReadIDs:
		return r.operate || r.unguarded
	case WriteOperator:
		return r.operate
	case Admin:
		return r.admin
	}
	return false
}
