package delivery

import (
	"context"
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/appconfig"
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
	Number int64 // 0: the present one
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
			p.Items[n] = w.observe(&f, v.Key, pending[api.ConfigNameOf(v.Key)])
			p.Items[n].State = d.stateOf(v, &p.Items[n], len(f.Unknown) == 0 && !f.Summaries[v.Key].uncertain)
		}
		p.UnknownNodes, p.Uncertain = f.Unknown, f.Uncertain
		open = slices.DeleteFunc(open, func(n int) bool { return p.Items[n].State != api.DeliveryPending })
		return len(open) == 0
	})
	p.Complete = !slices.ContainsFunc(p.Items, func(i api.ConfigDelivery) bool { return i.State != api.DeliveryConfirmed })
	return p
}

// observe records the pending listeners of a configuration in a round, and returns them with the lost ones.
func (w *Wait) observe(f *Found, k naming.ServiceKey, pending []confirm.Client[api.ConfigListener]) api.ConfigDelivery {
	sum, roster := f.Summaries[k], w.Listeners[k.String()]
	roster.Update(f.Round, pending, sum.connected, func(api.ConfigListener) bool { return false }) // nodes report departures
	w.Listeners[k.String()] = roster
	out := api.ConfigDelivery{
		ConfigVersion: api.ConfigVersion{ConfigName: api.ConfigNameOf(k), Number: sum.Last}, Current: sum.Current, Pending: sum.Pending + len(roster.Lost),
	}
	for _, lost := range roster.Lost[:min(len(roster.Lost), namedListeners)] {
		lost.Row.State = api.ListenerDisconnected
		out.Listeners = append(out.Listeners, lost.Row)
	}
	for _, c := range pending[:min(len(pending), namedListeners-len(out.Listeners))] {
		out.Listeners = append(out.Listeners, c.Row)
	}
	return out
}

// stateOf returns the state of a delivery. certain means that the clients of all nodes are counted.
func (d *Directory) stateOf(v Version, of *api.ConfigDelivery, certain bool) string {
	if v.Number > 0 && of.Number > v.Number {
		history, err := d.store.History(v.Key)
		switch {
		case err != nil || len(history) == 0 || history[0].Number < of.Number: // the next round knows more
			return api.DeliveryPending
		case !served(history, v.Number):
			return api.DeliveryReplaced
		}
	}
	switch {
	case !certain || of.Pending > 0:
		return api.DeliveryPending
	case of.Number < v.Number, of.Number == 0 && of.Current == 0:
		return api.DeliveryNotFound
	}
	return api.DeliveryConfirmed
}

// served reports whether the clients of a version still get its content, or none if it is the mark of a removal.
func served(history []*appconfig.Version, number int64) bool {
	n := slices.IndexFunc(history, func(v *appconfig.Version) bool { return v.Number == number })
	if n < 0 {
		return false
	}
	own := history[n]
	n = slices.IndexFunc(history, func(v *appconfig.Version) bool {
		return v.Live && (v.Rule.Name() == own.Rule.Name() || own.HasContent() && v.Action == appconfig.Promoted && v.Origin == number)
	})
	if n < 0 {
		return !own.HasContent()
	}
	return history[n].MD5() == own.MD5()
}
