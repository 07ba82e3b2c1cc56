package delivery

import (
	"context"
	"maps"
	"slices"

	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
)

type addressQuestion struct{ Address, Namespace string }

// Listened is a configuration that the clients at one address listen to.
type Listened struct {
	Key     naming.ServiceKey
	Clients int
	MD5     string // that one of them has reported
}

// listenedSet adds up the items with the same key.
type listenedSet map[naming.ServiceKey]Listened

func (s listenedSet) add(l Listened) {
	l.Clients += s[l.Key].Clients
	s[l.Key] = l
}

// ListenedBy returns the configurations of a namespace that the clients at an address listen to now, sorted,
// and the nodes without an answer. An empty namespace stands for all; visible is nil if all may be shown.
func (d *Directory) ListenedBy(
	ctx context.Context, address, namespace string, visible naming.Visibility,
) (all []Listened, missing []string) {
	answers, missing := d.listened.AskAll(ctx, fanout.Timeout, addressQuestion{address, namespace})
	set := make(listenedSet)
	for _, a := range answers {
		for _, l := range a.Value {
			if visible.Shows(l.Key) {
				set.add(l)
			}
		}
	}
	return slices.SortedFunc(maps.Values(set), func(a, b Listened) int { return a.Key.Compare(b.Key) }), missing
}

func (d *Directory) localListened(_ context.Context, q addressQuestion) ([]Listened, error) {
	set := make(listenedSet)
	d.store.Notices().Listened(func(c *appconfig.Client) bool { return naming.SameHost(q.Address, c.Address) }, func(k naming.ServiceKey, md5 string) {
		if q.Namespace == "" || q.Namespace == k.Namespace {
			set.add(Listened{k, 1, md5})
		}
	})
	return slices.Collect(maps.Values(set)), nil
}
