package client

import (
	"slices"
	"strings"

	"rollcall/naming"
)

// Change is a change of a service's list. Do not change its values, see [Service].
type Change struct {
	// Service is the list after the change, with the subscription's filter applied.
	Service Service
	// Added, Removed and Changed are the differences from the previous change of the
	// subscription, sorted by cluster, ip and port. Changed holds the new instances. The
	// first change adds all instances, and may be empty.
	Added, Removed, Changed []*naming.Instance
}

func newChange(s Service, before []*naming.Instance) Change {
	c := Change{Service: s}
	c.Added, c.Removed, c.Changed = diff(before, s.Instances)
	return c
}

func (c *Change) empty() bool { return len(c.Added)+len(c.Removed)+len(c.Changed) == 0 }

// diff compares two lists that are sorted by key.
func diff(before, after []*naming.Instance) (added, removed, changed []*naming.Instance) {
	return diffSorted(before, after, byKey, (*naming.Instance).Equal)
}

func byKey(a, b *naming.Instance) int { return a.Key().Compare(b.Key()) }

// diffSorted compares two sorted lists. It calls equal only for different values of the same order.
func diffSorted[T comparable](before, after []T, compare func(a, b T) int, equal func(a, b T) bool) (added, removed, changed []T) {
	for len(before) > 0 && len(after) > 0 {
		b, a := before[0], after[0]
		order := 0
		if b != a {
			order = compare(b, a)
		}
		switch {
		case order < 0:
			removed = append(removed, b)
			before = before[1:]
		case order > 0:
			added = append(added, a)
			after = after[1:]
		default:
			if a != b && !equal(a, b) {
				changed = append(changed, a)
			}
			before, after = before[1:], after[1:]
		}
	}
	return append(added, after...), append(removed, before...), changed
}

// union merges two sorted lists. For a key in both it takes the instance of the first one.
func union(first, second []*naming.Instance) []*naming.Instance {
	return normal(slices.Concat(second, first))
}

// filter returns the instances that match a filter; an empty filter returns list itself.
func filter(f naming.Filter, list []*naming.Instance) []*naming.Instance {
	all := strings.TrimSpace(f.Clusters) == ""
	if all && !f.HealthyOnly {
		return list
	}
	var out []*naming.Instance
	for _, i := range list {
		if (all || inClusters(f.Clusters, i.Cluster)) && (!f.HealthyOnly || i.Healthy) {
			out = append(out, i)
		}
	}
	return out
}

// inClusters reports whether a comma separated list contains the cluster.
func inClusters(list, cluster string) bool {
	for name := range strings.SplitSeq(list, ",") {
		if strings.TrimSpace(name) == cluster {
			return true
		}
	}
	return false
}

// selectable reports whether Select may return an instance. A weight of NaN is selectable.
func selectable(i *naming.Instance) bool {
	return i.Healthy && i.Enabled && i.Weight != 0 && !(i.Weight < 0)
}
