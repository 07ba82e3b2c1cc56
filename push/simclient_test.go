package push

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/protocol/applied"
	"rollcall/naming"
)

// sdk is the behavior of a simulated client.
type sdk string

const (
	javaSDK sdk = "Java" // stores every push, and no answer
	goSDK   sdk = "Go"   // drops older lists, and may store an answer at any time
	rustSDK sdk = "Rust" // keeps what comes last; stores its only answer within storeTime, and before a second push
	ownSDK  sdk = "own"  // drops older lists, and reports which one its application has
	udpSDK  sdk = "UDP"  // drops older lists, and stores an answer within storeTime; its pushes get lost and reordered
)

// cache is the client's side of one subscription.
type cache struct {
	key        subscriptionKey
	list       *naming.ServiceInfo // nil: none yet
	applied    *naming.ServiceInfo // what the application of ownSDK has
	answer     *naming.ServiceInfo // not stored yet
	answeredAt time.Time
	sent       *naming.ServiceInfo // by the last push
	received   int                 // pushes
}

type simPush struct {
	Push
	to *cache
}

type simAck struct {
	seq uint64
	ok  bool
}

// simClient is a client with its connection. It has no goroutine: the simulation moves each message.
type simClient struct {
	*Subscriber
	t       *testing.T
	sdk     sdk
	woken   chan struct{}
	caches  []*cache
	pushes  []simPush // on their way to the client
	acks    []simAck  // on their way to the node
	seqs    map[uint64]*naming.ServiceInfo
	lastSeq uint64
}

func newSimClient(t *testing.T, e *Engine, kind sdk) *simClient {
	t.Helper()
	c := &simClient{t: t, sdk: kind, woken: make(chan struct{}, 1), seqs: make(map[uint64]*naming.ServiceInfo)}
	policy := e.GRPC()
	if kind == udpSDK {
		policy = e.UDP()
	}
	if kind == rustSDK {
		policy.Spacing = 50 * ms
	}
	c.Subscriber = e.NewSubscriber(Client{ID: string(kind)}, policy, func() {
		select {
		case c.woken <- struct{}{}:
		default:
		}
	})
	c.ExpectReports(kind == ownSDK)
	return c
}

func (c *simClient) pushedFirst() bool { return c.sdk == javaSDK || c.sdk == goSDK }

func (c *simClient) cache(k subscriptionKey) *cache {
	if n := slices.IndexFunc(c.caches, func(x *cache) bool { return x.key == k }); n >= 0 {
		return c.caches[n]
	}
	return nil
}

// subscribe makes or repeats a subscription as the front ends do. A node that is starting answers without a list.
func (c *simClient) subscribe(k subscriptionKey, withList bool) {
	x := c.cache(k)
	if x == nil {
		x = &cache{key: k}
		c.caches = append(c.caches, x)
	} else if c.sdk == rustSDK {
		return
	}
	c.storeAnswer(x)
	read := func() (*naming.ServiceInfo, error) {
		if !withList {
			return nil, errors.New("starting")
		}
		return c.engine.source.ServiceInfo(k.service, k.filter), nil
	}
	x.answeredAt = time.Now()
	if c.pushedFirst() {
		ended, cancel := context.WithCancel(c.t.Context())
		cancel() // the simulation decides when the answer arrives
		x.answer, _ = c.PushFirst(ended, k.service, k.filter, time.Second, read)
		return
	}
	c.Subscribe(k.service, k.filter)
	x.answer, _ = read()
	if withList {
		c.Answered(k.service, k.filter, x.answer)
	}
}

func (c *simClient) unsubscribe(k subscriptionKey) {
	c.Unsubscribe(k.service, k.filter)
	c.caches = slices.DeleteFunc(c.caches, func(x *cache) bool { return x.key == k })
}

// accepts reports whether a list would replace that of a cache.
func (c *simClient) accepts(x *cache, list *naming.ServiceInfo) bool {
	return list != nil && (c.sdk == rustSDK || x.list == nil || list.LastRefTimeMs > x.list.LastRefTimeMs)
}

func (c *simClient) storeAnswer(x *cache) {
	if c.sdk != javaSDK && c.accepts(x, x.answer) {
		x.list = x.answer
	}
	x.answer = nil
}

// apply passes the list to the application, and reports that.
func (c *simClient) apply(x *cache) {
	if c.sdk == ownSDK && x.list != nil {
		x.applied = x.list
		c.Report(applied.Report{Service: x.key.service, ListMs: x.list.LastRefTimeMs}.Encode(1 << 10))
	}
}

// send takes one push if the engine has woken the subscriber, and compares it with the earlier ones.
func (c *simClient) send(permitted bool) bool {
	if len(c.woken) == 0 {
		return false
	}
	c.mu.Lock()
	slices.SortFunc(c.queue, func(a, b *subscription) int { // the order of simultaneous timers would not repeat
		return cmp.Or(a.view.topic.key.Compare(b.view.topic.key), cmp.Compare(a.view.filter.Clusters, b.view.filter.Clusters))
	})
	c.mu.Unlock()
	p, ok := c.Next()
	if !ok {
		<-c.woken
		return false
	}
	x := c.cache(subscriptionKey{p.Service, clusters(p.Info.Clusters)})
	require.NotNil(c.t, x, "a push for what is not subscribed")
	require.True(c.t, x.sent == nil || p.Info.LastRefTimeMs >= x.sent.LastRefTimeMs, "a push of an older state")
	if was := c.seqs[p.Seq]; was != nil {
		require.Equal(c.t, udpSDK, c.sdk, "a number twice")
		require.Same(c.t, was, p.Info, "another state under the same number")
	} else {
		require.Greater(c.t, p.Seq, c.lastSeq)
		c.lastSeq = p.Seq
	}
	c.seqs[p.Seq], x.sent = p.Info, p.Info
	if permitted {
		c.pushes = append(c.pushes, simPush{p, x})
	} else {
		c.Deny(p.Seq)
	}
	return true
}

// receive stores or refuses push n.
func (c *simClient) receive(n int, ok bool) {
	p := c.pushes[n]
	c.pushes = slices.Delete(c.pushes, n, n+1)
	p.to.received++
	if c.sdk == rustSDK && p.to.received > 1 {
		c.storeAnswer(p.to)
	}
	if ok && (c.sdk == javaSDK || c.accepts(p.to, p.Info)) {
		p.to.list = p.Info
	}
	c.acks = append(c.acks, simAck{p.Seq, ok})
}

// flush delivers all pushes and acknowledgements.
func (c *simClient) flush() {
	for c.send(true) || len(c.pushes) > 0 {
		c.receive(0, true)
	}
	for _, a := range c.acks {
		c.Ack(a.seq, a.ok)
	}
	c.acks = nil
}

// usable returns the instances that the application has, or can still get without a further message from the node.
func (c *simClient) usable(x *cache) (all []*naming.Registration) {
	lists := []*naming.ServiceInfo{x.list, x.applied}
	if c.accepts(x, x.answer) {
		lists = append(lists, x.answer)
	}
	for _, p := range c.pushes {
		if p.to == x && c.accepts(x, p.Info) {
			lists = append(lists, p.Info)
		}
	}
	for _, list := range lists {
		if list != nil {
			all = append(all, list.Hosts...)
		}
	}
	return all
}

func (c *simClient) progress(x *cache, match func(*naming.Registration) bool) Progress {
	all := c.engine.Progress(x.key.service, match)
	return all[slices.IndexFunc(all, func(p Progress) bool {
		return p.ID == c.client.ID && p.Clusters == x.key.filter.Clusters
	})]
}
