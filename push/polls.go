package push

import (
	"hash/maphash"
	"maps"
	"strings"
	"sync"
	"time"

	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// The engine remembers at most pollShards*pollsPerShard pairs of client and service. The clients of
// one service are in one shard.
const (
	pollShards    = 8
	pollsPerShard = 4096
)

// maxPollClusters is the length of the longest list of clusters that a [Poll] keeps. A longer one counts as all.
const maxPollClusters = 256

// Poll is the last query for some clusters, by a client that has no subscription to the service.
type Poll struct {
	Subscription
	Transport string
	First     time.Time // of the queries that have followed each other without a gap
	At        time.Time
	Next      time.Time // when the list expires in the cache of the client
}

// expired allows a fifth of the interval for a late query.
func (p *Poll) expired(now time.Time) bool { return now.Sub(p.Next) > p.Next.Sub(p.At)/5 }

// pollsByHash has the polls of a service by the hash of their [Subscription]. The smallest map with those as keys
// would take 1 KB.
type pollsByHash map[uint64]*Poll

type pollShard struct {
	mu        sync.Mutex
	byService map[naming.ServiceKey]pollsByHash
	size      int
	sweepAt   time.Time
	fullUntil time.Time // a client that did not fit may have its list until then
}

func (e *Engine) pollShard(svc naming.ServiceKey) *pollShard {
	return &e.polls[maphash.String(e.seed, svc.Name)%pollShards]
}

// Polled records that a client has queried a list. It allocates only for the first query of a client.
func (e *Engine) Polled(client Client, transport string, list *naming.ServiceInfo) {
	client.clip()
	query := Subscription{Client: client}
	if len(list.Clusters) <= maxPollClusters {
		query.Clusters = list.Clusters
	}
	now, s := time.Now(), e.pollShard(list.Key)
	next := now.Add(time.Duration(list.CacheMs) * time.Millisecond)
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.After(s.sweepAt) {
		s.sweepLocked(now)
	}
	clients := s.byService[list.Key]
	hash := maphash.Comparable(e.seed, query)
	p := clients[hash]
	if p == nil {
		if s.size == pollsPerShard {
			s.fullUntil = later(s.fullUntil, next)
			return
		}
		// The texts are cloned because they may be parts of a large request.
		if k := list.Key; clients == nil {
			clients = make(pollsByHash)
			s.byService[naming.ServiceKey{Namespace: strings.Clone(k.Namespace), Group: strings.Clone(k.Group), Name: strings.Clone(k.Name)}] = clients
		}
		p = &Poll{Transport: transport, Subscription: Subscription{Clusters: strings.Clone(query.Clusters), Client: Client{
			ID: client.ID, IP: strings.Clone(client.IP), Agent: strings.Clone(client.Agent), App: strings.Clone(client.App),
		}}}
		clients[hash] = p
		s.size++
	}
	if p.expired(now) { // also a new one
		p.First = now
	}
	p.At, p.Next = now, next
}

func (s *pollShard) sweepLocked(now time.Time) {
	if s.byService == nil {
		s.byService = make(map[naming.ServiceKey]pollsByHash)
	}
	s.size, s.sweepAt = 0, now.Add(time.Second)
	for svc, clients := range s.byService {
		maps.DeleteFunc(clients, func(_ uint64, p *Poll) bool { return p.expired(now) })
		s.size += len(clients)
		if len(clients) == 0 {
			compactmap.Delete(&s.byService, svc)
		}
	}
}

// Polls returns the clients that poll a service on this node, in no particular order. more is set if
// the engine had no room for some queries.
func (e *Engine) Polls(svc naming.ServiceKey) (polls []Poll, more bool) {
	subscribed := make(map[string]bool)
	for _, x := range e.Subscribers(svc) {
		subscribed[x.ID] = true
	}
	now, s := time.Now(), e.pollShard(svc)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.byService[svc] {
		if !p.expired(now) && !subscribed[p.ID] {
			polls = append(polls, *p)
		}
	}
	return polls, now.Before(s.fullUntil)
}

// PolledServices returns the services that each client polls on this node, also those that it subscribes to.
func (e *Engine) PolledServices() map[Client][]naming.ServiceKey {
	out, now := make(map[Client][]naming.ServiceKey), time.Now()
	for n := range e.polls {
		s := &e.polls[n]
		s.mu.Lock()
		for svc, clients := range s.byService {
			for _, p := range clients {
				if known := out[p.Client]; !p.expired(now) && (len(known) == 0 || known[len(known)-1] != svc) {
					out[p.Client] = append(known, svc)
				}
			}
		}
		s.mu.Unlock()
	}
	return out
}
