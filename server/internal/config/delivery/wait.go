package delivery

import (
	"context"
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
)

const (
	namedListeners = 20     // of each configuration in the result of a wait
	maxRoster      = 20_000 // pending listeners that a round reads; it counts all
)

// Wait is the state of a wait for listeners.
type Wait struct {
	Began     time.Time // just before the change
	Nodes     confirm.Nodes
	Listeners map[string]confirm.Roster[api.ConfigListener] // by configuration
}

// Version is a version that listeners have to confirm.
type Version struct {
	Key    naming.ServiceKey
	Number int64   // 0: the present one
	MD5    *string // see [api.ConfigVersion]
}

func identityOf(l *api.ConfigListener) confirm.Identity {
	return confirm.Identify(l.Address, l.Agent, l.Tag, fmt.Sprint(l.Labels))
}

// Await waits until every listener has confirmed some versions of different configurations; see package confirm.
// After the timeout it returns those that have not, and another call continues w.
func (d *Directory) Await(ctx context.Context, w *Wait, versions []Version, timeout time.Duration) api.ConfigProgress {
	if w.Listeners == nil {
		w.Listeners = make(map[string]confirm.Roster[api.ConfigListener])
	}
	p := api.ConfigProgress{Items: make([]api.ConfigDelivery, len(versions))}
	open := make([]int, len(versions)) // positions of the pending ones
	for n := range open {
		open[n] = n
	}
	confirm.Run(ctx, timeout, func(time.Duration) bool {
		q := question{Identities: true, Selection: Selection{Pending: true, Size: maxRoster, Since: min(time.Since(w.Began), api.MaxListenerLookback)}}
		for _, n := range open {
			q.Keys = append(q.Keys, versions[n].Key)
		}
		f := d.find(ctx, &w.Nodes, q)
		pending := make(map[api.ConfigName][]confirm.Client[api.ConfigListener])
		for _, l := range f.Items {
			pending[l.ConfigName] = append(pending[l.ConfigName], confirm.Client[api.ConfigListener]{Node: l.Node, Identity: identityOf(&l), Row: l})
		}
		for _, n := range open {
			v := versions[n]
			sum := f.Summaries[v.Key]
			named := w.observe(&f, &sum, v.Key, pending[api.ConfigNameOf(v.Key)])
			p.Items[n] = d.judge(v, &sum, len(f.Unknown) == 0 && !sum.uncertain)
			p.Items[n].Listeners = named
		}
		p.UnknownNodes, p.Uncertain = f.Unknown, f.Uncertain
		open = slices.DeleteFunc(open, func(n int) bool { return p.Items[n].State != api.DeliveryPending })
		return len(open) == 0
	})
	p.Complete = !slices.ContainsFunc(p.Items, func(i api.ConfigDelivery) bool { return i.State != api.DeliveryConfirmed })
	return p
}

// observe records the pending listeners of a configuration in a round, and adds the lost ones to its summary.
// It returns the first of both.
func (w *Wait) observe(f *Found, sum *Summary, k naming.ServiceKey, pending []confirm.Client[api.ConfigListener]) (named []api.ConfigListener) {
	roster := w.Listeners[k.String()]
	roster.Update(f.Round, pending, sum.connected, func(api.ConfigListener) bool { return false }) // nodes report departures
	w.Listeners[k.String()] = roster
	for _, lost := range roster.Lost {
		sum.add(lost.Row.Release, Count{Pending: 1})
	}
	for _, lost := range roster.Lost[:min(len(roster.Lost), namedListeners)] {
		lost.Row.State = api.ListenerDisconnected
		named = append(named, lost.Row)
	}
	for _, c := range pending[:min(len(pending), namedListeners-len(named))] {
		named = append(named, c.Row)
	}
	return named
}
