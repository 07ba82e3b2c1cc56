package delivery

import (
	"context"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/request/paging"
)

// namedListeners is the number of pending listeners of each configuration in the result of a wait.
const namedListeners = 20

// Wait is the state of a wait for listeners. The zero value begins one.
type Wait struct {
	Nodes     confirm.Nodes
	Listeners map[string]*confirm.Roster[row] // by configuration
	Mixed     bool                            `json:",omitempty"` // a node of 0.7.0 has answered
}

func (w *Wait) rosterOf(k naming.ServiceKey) *confirm.Roster[row] {
	if w.Listeners == nil {
		w.Listeners = make(map[string]*confirm.Roster[row])
	}
	if w.Listeners[k.String()] == nil {
		w.Listeners[k.String()] = new(confirm.Roster[row])
	}
	return w.Listeners[k.String()]
}

// Version is a version that listeners have to confirm.
type Version struct {
	Key    naming.ServiceKey
	Number int64   // 0: the present one
	MD5    *string // see [api.ConfigVersion]
}

// Await waits until every listener has confirmed some versions of different configurations; see package confirm.
// After the timeout it returns those that have not, and another call continues w.
func (d *Directory) Await(ctx context.Context, w *Wait, versions []Version, timeout time.Duration) api.ConfigProgress {
	p := api.ConfigProgress{Items: make([]api.ConfigDelivery, len(versions))}
	open := make([]int, len(versions)) // positions of the pending ones
	for n := range open {
		open[n] = n
	}
	confirm.Run(ctx, timeout, func(time.Duration) bool {
		q := question{Waits: true}
		for _, n := range open {
			q.Keys = append(q.Keys, versions[n].Key)
		}
		f := d.find(ctx, w, q)
		p.UnknownNodes = f.Unknown
		p.Uncertain = f.Uncertain
		p.LostMs = 0
		for _, n := range open {
			sum := f.Summaries[versions[n].Key]
			p.Items[n] = d.judge(versions[n], &sum, len(f.Unknown)+len(sum.uncertain) == 0)
			p.Items[n].Listeners = d.describe(sum.firstPending())
			p.LostMs = max(p.LostMs, sum.outcome.LostFor().Milliseconds())
		}
		open = slices.DeleteFunc(open, func(n int) bool { return p.Items[n].State != api.DeliveryPending })
		return len(open) == 0
	})
	p.Complete = !slices.ContainsFunc(p.Items, func(i api.ConfigDelivery) bool { return i.State != api.DeliveryConfirmed })
	return p
}

// firstPending returns the first of the pending listeners of a wait, sorted by address.
func (s *Summary) firstPending() []row {
	first := paging.NewFirst(namedListeners, compareRows)
	for _, r := range s.absent {
		if r.State != api.ListenerCurrent {
			first.Add(r)
		}
	}
	for _, r := range s.outcome.Pending {
		if r.Row != nil {
			first.Add(*r.Row)
		}
	}
	return first.Sorted()
}
