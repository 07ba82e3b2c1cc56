package client

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"sync/atomic"

	"rollcall/naming"
)

// table is used for selection by weight: the selectable instances, and for each the sum of
// the weights up to it.
type table struct {
	instances []*naming.Instance
	sums      []float64
}

// maxWeight replaces larger weights, including infinity. Servers have the same limit.
const maxWeight = 10000

func newTable(list []*naming.Instance) *table {
	t := new(table)
	sum := 0.0
	for _, i := range list {
		if !selectable(i) {
			continue
		}
		w := i.Weight
		switch {
		case math.IsNaN(w):
			w = 1
		case w > maxWeight:
			w = maxWeight
		}
		sum += w
		t.instances = append(t.instances, i)
		t.sums = append(t.sums, sum)
	}
	return t
}

// pick returns a random instance by weight, nil if there is none.
func (t *table) pick() *naming.Instance {
	n := len(t.sums)
	if n == 0 {
		return nil
	}
	return t.instances[above(t.sums, rand.Float64()*t.sums[n-1])]
}

// above returns the index of the first sum above x, or the last index if there is none.
func above(sums []float64, x float64) int {
	low, high := 0, len(sums)-1
	for low < high {
		if mid := (low + high) / 2; sums[mid] > x {
			high = mid
		} else {
			low = mid + 1
		}
	}
	return low
}

// allTable returns the table of all instances, which it creates on the first call.
func (s *snapshot) allTable() *table {
	t := s.table.Load()
	if t == nil {
		t = newTable(s.service.Instances)
		s.table.Store(t)
	}
	return t
}

// Picker selects instances of one service, without a lock or an allocation. It keeps a
// subscription to the service. Use [Client.Picker].
type Picker struct {
	entry    *entry
	clusters string
	filtered atomic.Pointer[filteredTable] // nil until it is needed
}

// filteredTable is the table of a Picker's clusters.
type filteredTable struct {
	snapshot *snapshot
	table    *table
}

// Picker returns a Picker for a service. clusters is a comma separated list, empty for all.
// The first call for a service subscribes to it, and blocks like Subscribe. Keep the Picker,
// or call Select, which uses the same one.
func (c *Client) Picker(ctx context.Context, svc naming.ServiceKey, clusters string) (*Picker, error) {
	key, err := c.key(svc)
	if err == nil {
		err = naming.CheckClusters(clusters)
	}
	if err != nil {
		return nil, fmt.Errorf("select from %s: %w", svc.Grouped(), err)
	}
	if p := c.pickers.find(key, clusters); p != nil {
		return p, nil
	}
	item, err := c.redo.acquire(ctx, redoKey{kindSubscription, key}) // never released
	if err != nil {
		return nil, fmt.Errorf("select from %s: %w", key.Grouped(), err)
	}
	return c.pickers.add(key, clusters, &Picker{entry: item.entry, clusters: clusters}), nil
}

// Select returns a random instance of a service by weight, among the healthy and enabled
// instances of a weight above zero. clusters is a comma separated list, empty for all. The
// first call for a service subscribes to it, and blocks like Subscribe. Later calls read the
// list in memory, without a lock. Callers share the instance: do not change it. Without a
// selectable instance the error is [ErrNoInstance].
func (c *Client) Select(ctx context.Context, svc naming.ServiceKey, clusters string) (*naming.Instance, error) {
	p := c.pickers.find(c.complete(svc), clusters)
	if p == nil {
		var err error
		if p, err = c.Picker(ctx, svc, clusters); err != nil {
			return nil, err
		}
	}
	return p.Pick()
}

// Pick is Select for the Picker's service.
func (p *Picker) Pick() (*naming.Instance, error) {
	if t := p.table(); t != nil {
		if i := t.pick(); i != nil {
			return i, nil
		}
	}
	return nil, ErrNoInstance
}

func (p *Picker) table() *table {
	now := p.entry.shown.Load()
	switch {
	case now == nil:
		return nil
	case p.clusters == "":
		return now.allTable()
	}
	f := p.filtered.Load()
	if f == nil || f.snapshot != now {
		f = &filteredTable{now, newTable(filter(naming.Filter{Clusters: p.clusters}, now.service.Instances))}
		p.filtered.Store(f)
	}
	return f.table
}

// pickers finds the Picker of a service and clusters without a lock. Maps are replaced, not
// changed. There are several of them, so that add copies only a part.
type pickers [64]atomic.Pointer[map[pickerKey]*Picker]

type pickerKey struct {
	svc      naming.ServiceKey
	clusters string
}

func (ps *pickers) shard(name string) *atomic.Pointer[map[pickerKey]*Picker] {
	h := uint32(2166136261) // FNV-1a
	for n := range len(name) {
		h = (h ^ uint32(name[n])) * 16777619
	}
	return &ps[h%uint32(len(ps))]
}

func (ps *pickers) find(svc naming.ServiceKey, clusters string) *Picker {
	m := ps.shard(svc.Name).Load()
	if m == nil {
		return nil
	}
	return (*m)[pickerKey{svc, clusters}]
}

// add adds a Picker, unless there is one already, and returns the one to use.
func (ps *pickers) add(svc naming.ServiceKey, clusters string, p *Picker) *Picker {
	shard, key := ps.shard(svc.Name), pickerKey{svc, clusters}
	for {
		old := shard.Load()
		next := make(map[pickerKey]*Picker)
		if old != nil {
			if have := (*old)[key]; have != nil {
				return have
			}
			maps.Copy(next, *old)
		}
		next[key] = p
		if shard.CompareAndSwap(old, &next) {
			return p
		}
	}
}
