package transfer

import (
	"cmp"
	"context"
	"iter"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// Pair has the main contents of one name in two namespaces. The version of a side that lacks the name is nil.
type Pair struct {
	Key         naming.ServiceKey // without a namespace
	Here, There appconfig.Listed
}

// State returns one of the states of [api.ComparedConfig]. A pair is equal if a clone would change nothing.
func (p *Pair) State() string {
	switch {
	case p.There.Version == nil:
		return api.ComparedOnlyHere
	case p.Here.Version == nil:
		return api.ComparedOnlyThere
	case p.Here.MD5() != p.There.MD5() || changedAttributes(&p.Here.Config, &p.There.Config) != nil:
		return api.ComparedDifferent
	}
	return api.ComparedEqual
}

// Compare yields the sorted names after a key that two filters select, each in its namespace. It reads no content.
// An error is the last item.
func Compare(ctx context.Context, store *appconfig.Store, here, there appconfig.Filter, after naming.ServiceKey) iter.Seq2[Pair, error] {
	return func(yield func(Pair, error) bool) {
		nextHere, stopHere := iter.Pull2(store.All(ctx, here, within(here.Namespace, after)))
		defer stopHere()
		nextThere, stopThere := iter.Pull2(store.All(ctx, there, within(there.Namespace, after)))
		defer stopThere()
		a, errHere, _ := nextHere() // after the last one the version is nil
		b, errThere, _ := nextThere()
		for errHere == nil && errThere == nil {
			var p Pair
			order := within("", a.ServiceKey).Compare(within("", b.ServiceKey))
			takeHere, takeThere := a.Version != nil && (b.Version == nil || order <= 0), b.Version != nil && (a.Version == nil || order >= 0)
			if takeHere {
				p.Key, p.Here = within("", a.ServiceKey), a
				a, errHere, _ = nextHere()
			}
			if takeThere {
				p.Key, p.There = within("", b.ServiceKey), b
				b, errThere, _ = nextThere()
			}
			if !takeHere && !takeThere || !yield(p, nil) {
				return
			}
		}
		yield(Pair{}, cmp.Or(errHere, errThere))
	}
}

func within(namespace string, k naming.ServiceKey) naming.ServiceKey {
	k.Namespace = namespace
	return k
}
