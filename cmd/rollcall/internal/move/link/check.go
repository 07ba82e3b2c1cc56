package link

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/internal/problem"
	"rollcall/internal/system/pause"
	"rollcall/naming"
)

// Comparison is the result of [Check].
type Comparison struct {
	Namespaces      []string     `json:"namespaces"`
	Services        int          `json:"services"`
	Equal           int          `json:"equal"` // services without a difference
	RegisteredThere int          `json:"registeredThere"`
	RegisteredHere  int          `json:"registeredHere"`
	CopiesThere     int          `json:"copiesThere"`
	CopiesHere      int          `json:"copiesHere"`
	Differences     []Difference `json:"differences"`
	// LeftOut has the namespaces and services that cannot be read, each with the reason.
	LeftOut []string `json:"leftOut"`
}

// Difference is an instance that the consumers of the two sides see differently.
type Difference struct {
	Namespace string `json:"namespace"`
	Group     string `json:"group"`
	Service   string `json:"service"`
	Cluster   string `json:"cluster"`
	Address   string `json:"address"`
	Kind      string `json:"kind"` // one of the constants below
	Text      string `json:"text"` // for people, with the names
}

// The kinds of differences.
const (
	KindMissing    = "missing"    // an instance has no copy
	KindPersistent = "persistent" // a persistent instance or service prevents the copy
	KindStale      = "stale"      // only one side has a copy, and neither has the instance
	KindChanged    = "changed"    // both sides have the address, with different values
)

// Check compares what the consumers of both sides see, and writes nothing. It returns the differences that last for
// one and a half times cfg.Interval, which a running link needs for a new service. It fails unless it has all lists.
func Check(ctx context.Context, cfg Config) (result Comparison, err error) {
	err = open(ctx, cfg, true, func(ctx context.Context, l *link) error {
		var lasting map[Difference]bool // without their texts
		var since, lastGood time.Time
		for lastGood = time.Now(); pause.For(ctx, cfg.Interval/20); {
			now := time.Now()
			v := l.supervise(now, false)
			if len(v.failures) > 0 {
				return v.failures[0].err
			}
			if o := cmp.Or(v.outages[:]...); o != nil {
				if now.Sub(lastGood) > callTimeout {
					return o.reason
				}
				continue
			}
			if lastGood = now; v.pending {
				continue
			}
			result = l.compare(ctx, v)
			if lasting == nil {
				since = now
			}
			still := make(map[Difference]bool)
			result.Differences = slices.DeleteFunc(result.Differences, func(d Difference) bool {
				d.Kind, d.Text = "", ""
				still[d] = lasting == nil || lasting[d]
				return !still[d]
			})
			lasting = still
			if len(result.Differences) == 0 || now.Sub(since) >= cfg.Interval*3/2 {
				return nil
			}
		}
		return context.Cause(ctx)
	})
	different := make(map[[3]string]bool)
	for _, d := range result.Differences {
		different[[3]string{d.Namespace, d.Group, d.Service}] = true
	}
	result.Equal = result.Services - len(different)
	return result, err
}

func (l *link) compare(ctx context.Context, v *survey) Comparison {
	unpublished := func(k naming.ServiceKey) bool { return l.cfg.Unpublished != nil && l.cfg.Unpublished(ctx, k) }
	c := Comparison{
		Services: v.Services, RegisteredThere: v.Registered[There], RegisteredHere: v.Registered[Here],
		Differences: []Difference{}, LeftOut: []string{},
	}
	for _, f := range v.leftOut {
		if f.kind != problem.LinkPersistent || !unpublished(f.about.Key) {
			c.LeftOut = append(c.LeftOut, f.line)
		}
	}
	for _, n := range l.allNamespaces() {
		c.Namespaces = append(c.Namespaces, n.id)
	}
	slices.Sort(c.Namespaces)
	all := l.services()
	slices.SortFunc(all, func(a, b *service) int { return a.key.Compare(b.key) })
	for _, s := range all {
		s.mu.Lock()
		lists, _ := s.listsLocked()
		s.mu.Unlock()
		c.CopiesHere += len(lists[Here].where((*naming.Instance).IsCopy))
		c.CopiesThere += len(lists[There].where((*naming.Instance).IsCopy))
		for _, i := range lists[Here].with(lists[There]) {
			kind, text := l.rules.difference(lists, i.Key())
			if kind == KindPersistent && unpublished(s.key) {
				continue
			}
			if kind != "" {
				address := i.Key().Address()
				c.Differences = append(c.Differences, Difference{
					Namespace: s.key.Namespace, Group: s.key.Group, Service: s.key.Name, Cluster: i.Cluster, Address: address,
					Kind: kind, Text: fmt.Sprintf("%s %s: %s", l.nameOf(s.key), address, text),
				})
			}
		}
	}
	return c
}

// difference compares the instance with a key in two lists, of which at least one has it. kind is empty if there is
// no difference.
func (r rules) difference(lists [2]instances, k naming.InstanceKey) (kind, text string) {
	here, there := lists[Here].find(k), lists[There].find(k)
	if here != nil && there != nil {
		if fields := changedFields(there, here); len(fields) > 0 {
			return KindChanged, strings.Join(fields, "; ")
		}
		return "", ""
	}
	only, at := there, There
	if only == nil {
		only, at = here, Here
	}
	switch {
	case at == Here && persistent(only) && (!r.oneWay || slices.ContainsFunc(lists[There], persistent)):
		return KindPersistent, "persistent here, missing there; run rollcall migrate for the fix"
	case r.oneWay && (at == Here) != only.IsCopy(): // here's own instances, and the copies of other links there
		return "", ""
	case only.IsCopy():
		return KindStale, fmt.Sprintf("a copy %s, but not listed %s", at, at.Other())
	case !only.Ephemeral:
		return KindPersistent, "persistent there, missing here; copy it with rollcall migrate"
	case slices.ContainsFunc(lists[at.Other()], persistent):
		return KindPersistent, fmt.Sprintf("registered %s, missing %s, where the service is persistent", at, at.Other())
	}
	return KindMissing, fmt.Sprintf("registered %s, missing %s", at, at.Other())
}

func changedFields(there, here *naming.Instance) (fields []string) {
	compare := func(name string, a, b any) {
		if a != b {
			fields = append(fields, fmt.Sprintf("%s is %v there, %v here", name, a, b))
		}
	}
	compare("weight", there.Weight, here.Weight)
	compare("healthy", there.Healthy, here.Healthy)
	compare("ephemeral", there.Ephemeral, here.Ephemeral)
	value := func(i *naming.Instance, key string) string {
		if v, ok := i.Metadata[key]; ok {
			return fmt.Sprintf("%q", v)
		}
		return "missing"
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(there.Metadata)), maps.Keys(here.Metadata))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		compare("metadata "+key, value(there, key), value(here, key))
	}
	return fields
}
