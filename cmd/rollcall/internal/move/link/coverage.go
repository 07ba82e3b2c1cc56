package link

import (
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"rollcall/internal/protocol/copies"
	"rollcall/internal/system/pause"
)

// cover exchanges the coverage of a shard with the other links at a Rollcall side, until ctx ends.
//
// A link that cannot reach the origin keeps its copies for Config.Keep, although their instances may be gone. If
// another link from the same origin has current copies of a service, this one withdraws its own without that wait.
func (n *namespace) cover(ctx context.Context, sh *shard, to Side) {
	cfg, origin := n.link.cfg, to.Other()
	from := hash(cfg.Sides[origin].subject())
	known := spellings{from: true}
	for pause.For(ctx, 2*cfg.Interval) {
		services := slices.DeleteFunc(n.all(), func(s *service) bool { return s.shard != sh })
		own := copies.Coverage{Namespace: n.id, From: from, Current: make(map[uint64]uint64)}
		own.Age = time.Since(sh.readers[origin].hooks.Answered())
		lists := make(map[uint64]uint64)
		for _, s := range services {
			list, current := s.coverage(to)
			lists[s.hash()] = list
			if current {
				own.Current[s.hash()] = list
			} else {
				own.Others = append(own.Others, s.hash())
			}
		}
		var covered copies.Covered
		askedAt := time.Now()
		if err := sh.writers[to].hooks.Call(ctx, copies.Ability, copies.CoverageRequest, own, &covered); err != nil {
			continue // Config.Keep still applies
		}
		known.learn(lists, covered.By)
		yielded := 0
		for _, other := range covered.By {
			answeredAt := askedAt.Add(-other.Age - cfg.Interval) // with a margin for the transit of its coverage
			for _, s := range services {
				if _, current := other.Current[s.hash()]; !current || !known[other.From] {
					continue
				}
				expired := s.yield(origin, answeredAt)
				if expired {
					yielded++
				}
			}
		}
		if yielded > 0 {
			cfg.say(fmt.Sprintf("another link is current for %s; this one withdraws its outdated copies %s",
				counted(yielded, "service"), to))
		}
	}
}

// spellings holds the values of [copies.Coverage.From] that stand for one origin. Links can reach the same registry
// by different addresses.
type spellings map[uint64]bool

// learn adds the spelling of each link that lists the same instances as this one in most of their shared services.
func (known spellings) learn(lists map[uint64]uint64, others []copies.Coverage) {
	votes := make(map[uint64]int)
	for _, other := range others {
		for service, list := range other.Current {
			if list != lists[service] {
				votes[other.From]--
			} else if list != 0 {
				votes[other.From]++
			}
		}
	}
	for from, lead := range votes {
		if lead > 0 {
			known[from] = true
		}
	}
}

// coverage returns the hash of the instances that are copied to a side, and whether that side has their current copies.
func (s *service) coverage(to Side) (list uint64, current bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	origin, target := &s.sides[to.Other()], &s.sides[to]
	var addresses []string
	for _, i := range origin.list.where(copied) {
		addresses = append(addresses, i.Cluster, i.Key().Address())
	}
	if len(addresses) > 0 {
		list = hash(strings.Join(addresses, " "))
	}
	stale := s.shard.readers[to.Other()].hooks.Stale(s.key) != nil // the supervisor may not have noticed yet
	return list, !stale && origin.listing == listCurrent && target.listing != listAwaited && target.calls == callsIdle
}

// yield expires the list of a side if it was already outdated when that side answered another link. Two links
// therefore never yield to each other.
func (s *service) yield(side Side, answeredAt time.Time) (expired bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d := &s.sides[side]; d.listing != listOutdated || !d.outdatedAt.Before(answeredAt) {
		return false
	}
	s.expireLocked(side)
	return true
}

func (s *service) hash() uint64 { return hash(s.key.Grouped()) }

func hash(text string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text))
	return h.Sum64()
}
