package push

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"rollcall/naming"
)

// content is the part of a list that subscriptions keep after a push. The list itself would keep
// its encodings, and each new connection gets a list of its own.
type content struct {
	changedMs int64
	hosts     []*naming.Registration
	forgotten bool          // it stands for lists up to changedMs whose hosts are no longer known
	seq       atomic.Uint64 // of its last push with Policy.SharedSeq; 0: none
	outdated  atomic.Int64  // when the view got a newer content, since the engine was created; 0: not yet
}

// ms returns ChangedMs of the list; 0 for nil.
func (c *content) ms() int64 {
	if c == nil {
		return 0
	}
	return c.changedMs
}

// withContent inserts c into lists, which are sorted from old to new, unless they have it.
func withContent(lists []*content, c *content) []*content {
	n, found := slices.BinarySearchFunc(lists, c, func(a, b *content) int { return cmp.Compare(a.ms(), b.ms()) })
	if found {
		return lists
	}
	return slices.Insert(lists, n, c)
}

// contentOf returns the content of a list of the view. Subscriptions share the newest one.
func (v *view) contentOf(info *naming.ServiceInfo, now time.Duration) *content {
	for {
		newest := v.content.Load()
		if newest != nil && newest.changedMs == info.ChangedMs {
			return newest
		}
		c := &content{changedMs: info.ChangedMs, hosts: info.Hosts}
		if newest.ms() > c.changedMs {
			c.outdated.Store(int64(now))
			return c
		}
		if v.content.CompareAndSwap(newest, c) {
			if newest != nil {
				newest.outdated.Store(int64(now))
			}
			return c
		}
	}
}
