package grpcapi

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/internal/problem"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/request/agent"
)

const (
	mib = 1 << 20
	// nearLimit is the share of a message limit from which a list is reported.
	nearLimit = 0.8
	// ordinaryList is a size of the short form, in bytes, below which neither form is near the limit of any SDK.
	ordinaryList = mib
	// returnTime is how long a list is reported after its last subscriber has gone. An SDK that refuses a list
	// reconnects, and subscribes again within this time.
	returnTime = time.Minute
)

// largeLists has the subscribed lists that are near the message limit of an SDK, or above it. They are still sent,
// because an application may have raised its limit.
type largeLists struct {
	present atomic.Bool // lists is not empty

	mu    sync.Mutex
	lists map[audience]largeList
}

// audience stands for the subscribers that get the same bytes and have the same limit.
type audience struct {
	service    naming.ServiceKey
	clusters   string
	shortForm  bool
	limitBytes int
}

func audienceOf(svc naming.ServiceKey, clusters, agentName string) audience {
	sdk := agent.Of(agentName)
	return audience{svc, clusters, sdk.Tested, sdk.MaxMessageBytes}
}

// largeList is the newest list that an audience was sent.
type largeList struct {
	bytes, limitBytes int
	changedMs         int64
	agent             string    // of one subscriber
	subscribedAt      time.Time // when it last had one
}

func (l largeList) share() float64 { return float64(l.bytes) / float64(l.limitBytes) }

// noteSize records the size of a list that is sent to a subscriber. It uses the encoding of the message.
func (c *conn) noteSize(info *naming.ServiceInfo) {
	large, size := &c.server.large, len(wire.ServiceInfoGRPC(info))
	if size < ordinaryList && !large.present.Load() {
		return
	}
	to := audienceOf(info.Key, info.Clusters, c.client.Agent) // client is constant after the setup
	if !to.shortForm {
		size = len(wire.SubscribeAnswer(info).Full().Body[1])
	}
	list := largeList{size, to.limitBytes, info.ChangedMs, c.client.Agent, time.Now()}
	large.mu.Lock()
	defer large.mu.Unlock()
	before, known := large.lists[to]
	outdated := list.changedMs < before.changedMs
	harmless := !known && list.share() < nearLimit // a known list is updated, so that review sees it shrink
	if outdated || harmless {
		return
	}
	if large.lists == nil {
		large.lists = make(map[audience]largeList)
	}
	large.lists[to] = list
	large.present.Store(true)
}

// reportLargeLists raises one condition for each service, with the list that is worst for its subscribers.
func (s *Server) reportLargeLists() {
	worst := s.large.review(func(to audience) bool {
		return slices.ContainsFunc(s.engine.Subscribers(to.service), func(x push.Subscription) bool {
			overGRPC := x.Port == 0
			return overGRPC && audienceOf(to.service, x.Clusters, x.Agent) == to
		})
	})
	for svc, list := range worst {
		problem.ListTooLarge.Raise(s.log, problem.Service(svc), "service", svc.String(), "agent", list.agent,
			"size", fmt.Sprintf("%.1f MiB", float64(list.bytes)/mib), "limit", fmt.Sprintf("%d MiB", list.limitBytes/mib))
	}
	problem.ListTooLarge.EndIf(s.log, func(about problem.Subject) bool { return worst[about.Key].bytes == 0 })
}

// review forgets the lists that have shrunk or lost their subscribers, and returns the worst one of each service.
func (l *largeLists) review(subscribed func(audience) bool) map[naming.ServiceKey]largeList {
	l.mu.Lock()
	audiences := slices.Collect(maps.Keys(l.lists))
	l.mu.Unlock()
	worst := make(map[naming.ServiceKey]largeList)
	for _, to := range audiences {
		list, kept := l.renew(to, subscribed(to))
		if other, found := worst[to.service]; kept && (!found || list.share() > other.share()) {
			worst[to.service] = list
		}
	}
	return worst
}

// renew returns the list of an audience, or forgets it.
func (l *largeLists) renew(to audience, subscribed bool) (list largeList, kept bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	list = l.lists[to]
	if subscribed {
		list.subscribedAt = time.Now()
	}
	if list.share() < nearLimit || time.Since(list.subscribedAt) > returnTime {
		delete(l.lists, to)
		l.present.Store(len(l.lists) > 0)
		return list, false
	}
	l.lists[to] = list
	return list, true
}
