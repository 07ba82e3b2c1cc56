package recipients

import (
	"context"
	"slices"

	"rollcall/naming"
	"rollcall/server/internal/monitor/history"
)

// InstancesAt returns, by address, the instances that may belong to the present listeners of some configurations.
// They are sorted by service. complete is false if a node has not answered.
func (m *Matcher) InstancesAt(
	ctx context.Context, configs []naming.ServiceKey, addresses []string,
) (found map[string][]Instance, complete bool) {
	found = m.persistentAt(setOf(addresses))
	hosts, failures := m.survey(ctx, surveyQuestion{Addresses: addresses, Listening: true})
	for address, h := range hosts {
		publishers := make(map[*client]bool)
		for _, k := range configs {
			for p, how := range h.match(history.Version{Config: k}, 0, true) {
				publishers[p] = publishers[p] || how >= history.Unsure
			}
		}
		for p, matches := range publishers {
			if matches {
				found[address] = append(found[address], p.Instances...)
			}
		}
	}
	for address, list := range found {
		slices.SortFunc(list, func(a, b Instance) int { return a.Service.Compare(b.Service) })
		found[address] = list
	}
	return found, len(failures) == 0
}

// persistentAt returns the persistent instances at some addresses. No connection shows whose they are.
func (m *Matcher) persistentAt(addresses map[string]bool) map[string][]Instance {
	found := make(map[string][]Instance)
	store := m.from.Router.Store(false)
	wanted := func(i *naming.Registration) bool { return addresses[naming.CanonicalHost(i.IP)] && !i.IsCopy() }
	for _, k := range store.Services("") {
		for _, d := range store.Matching(k, wanted) {
			address := naming.CanonicalHost(d.Instance.IP)
			found[address] = append(found[address], Instance{k, d.Key.Instance})
		}
	}
	return found
}
