package delivery

import (
	"context"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/config/watch"
)

type matchQuestion struct {
	Key   naming.ServiceKey
	Rule  gray.Rule
	Ahead []gray.Rule // of the releases that take precedence
}

// Match counts the present listeners on all nodes that a gray release with a rule would get. It leaves out
// the release that the new one replaces; the name can be empty.
func (d *Directory) Match(ctx context.Context, k naming.ServiceKey, rule gray.Rule, replaces string) (sum api.ConfigRuleMatch, _ error) {
	releases, err := d.store.Releases(k)
	if err != nil {
		return sum, err
	}
	q := matchQuestion{Key: k, Rule: rule}
	for _, v := range releases {
		if v.Rule.Name() != replaces && v.Rule.Compare(rule) < 0 {
			q.Ahead = append(q.Ahead, v.Rule)
		}
	}
	answers, missing := d.match.AskAll(ctx, fanout.Timeout, q)
	for _, a := range answers {
		sum.Listeners += a.Value.Listeners
		sum.Selected += a.Value.Selected
		sum.Overridden += a.Value.Overridden
	}
	sum.Missing = missing
	return sum, nil
}

func (d *Directory) localMatch(_ context.Context, q matchQuestion) (m api.ConfigRuleMatch, _ error) {
	own, ahead := gray.Selector(q.Rule), gray.Selector(q.Ahead...)
	_, err := d.store.Listeners(q.Key, func(l *watch.Listener) {
		if l.Absence != nil {
			return
		}
		m.Listeners++
		switch {
		case !own(l.Client):
		case ahead(l.Client):
			m.Overridden++
		default:
			m.Selected++
		}
	})
	return m, err
}
