package client

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"sort"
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
	return sort.Search(len(sums)-1, func(n int) bool { return sums[n] > x })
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
	if p, ok := c.pickers.Load(pickerKey{key, clusters}); ok {
		return p.(*Picker), nil
	}
	item, err := c.redo.acquire(ctx, redoKey{kindSubscription, key}) // never released
	if err != nil {
		return nil, fmt.Errorf("select from %s: %w", key.Grouped(), err)
	}
	p, _ := c.pickers.LoadOrStore(pickerKey{key, clusters}, &Picker{entry: item.entry, clusters: clusters})
	return p.(*Picker), nil
}

// Select returns a random instance of a service by weight, among the healthy and enabled
// instances of a weight above zero. clusters is a comma separated list, empty for all. The
// first call for a service subscribes to it, and blocks like Subscribe. Later calls read the
// list in memory, without a lock. Callers share the instance: do not change it. Without a
// selectable instance the error is [ErrNoInstance].
func (c *Client) Select(ctx context.Context, svc naming.ServiceKey, clusters string) (*naming.Instance, error) {
	if p, ok := c.pickers.Load(pickerKey{c.complete(svc), clusters}); ok {
		return p.(*Picker).Pick()
	}
	p, err := c.Picker(ctx, svc, clusters)
	if err != nil {
		return nil, err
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

// pickerKey is the key of a Picker in Client.pickers.
type pickerKey struct {
	svc      naming.ServiceKey
	clusters string
}
