//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tidwall/gjson"

	"rollcall/integration"
)

// The shape of a crowd.
const (
	serviceSize   = 20
	subscriptions = 10
)

// The timing of the Java SDK.
const (
	javaTimeout    = 3 * time.Second
	javaTries      = 4
	javaRedo       = 3 * time.Second
	javaIdle       = 5 * time.Second
	javaPause      = 100 * time.Millisecond // grows by this with each round of failed connections
	javaLongestGap = 5 * time.Second
)

// members is a set of the instances of one service.
type members uint32

const (
	allMembers members = 1<<serviceSize - 1
	// retiredMember is the number of an instance that has deregistered before a scene.
	retiredMember = serviceSize
)

// crowd is a fleet of applications with one connection, one instance and ten subscriptions each. It decodes only the
// addresses of a list, so that one CPU can run thousands.
type crowd struct {
	nodes    []*node
	services []string
	delay    time.Duration // between a reconnection and the registration; 0: that of the Java SDK
	probed   bool          // each application connects from the address of its instance, so that the nodes probe it
	running  sync.WaitGroup

	settled    atomic.Int64 // applications that are registered and subscribed on their present connection
	wholeLists atomic.Int64

	shortLists, revived, failedRequests, failedConnections atomic.Int64
}

func newCrowd(nodes []*node, size int) *crowd {
	return &crowd{nodes: nodes, services: newServices(size/serviceSize, 1).names}
}

func (c *crowd) size() int { return len(c.services) * serviceSize }

// start runs all applications until ctx ends.
func (c *crowd) start(ctx context.Context) {
	for k := range c.size() {
		a := &application{crowd: c, number: k, lists: make(map[string]heldList)}
		c.running.Go(func() { a.run(ctx) })
	}
}

// right returns an error unless all applications are settled, and all their lists are whole.
func (c *crowd) right() error {
	settled, whole := int(c.settled.Load()), int(c.wholeLists.Load())
	if settled < c.size() || whole < c.size()*subscriptions {
		return fmt.Errorf("%d of %d applications are registered and subscribed, and %d lists are whole", settled, c.size(), whole)
	}
	return nil
}

type application struct {
	*crowd
	number int

	mu    sync.Mutex
	lists map[string]heldList
}

type heldList struct {
	timeMs    int64
	now, ever members
}

func (a *application) run(ctx context.Context) {
	options := []integration.GRPCOption{
		integration.WithCallTime(javaTimeout), integration.WithHandler(func(m integration.Message) { a.receive(m.Body) }),
	}
	if a.probed {
		options = append(options, integration.WithSource(a.ip()))
	}
	var redo time.Duration
	for turn, failures := a.number, 0; ctx.Err() == nil; turn++ {
		conn, err := integration.TryConnect(a.nodes[turn%len(a.nodes)].grpcAddr(), options...)
		if err != nil {
			if integration.IsTimeout(err) {
				a.failedConnections.Add(1)
			}
			failures++
			_ = pause(ctx, min(javaPause*time.Duration(1+failures/len(a.nodes)), javaLongestGap))
			continue
		}
		stop := context.AfterFunc(ctx, conn.Close)
		a.use(client{conn}, redo)
		stop()
		conn.Close()
		redo, failures = max(a.delay, rand.N(javaRedo)), 0
	}
}

func (a *application) ip() string {
	service, member := a.number/serviceSize, a.number%serviceSize
	if a.probed {
		return probedIP(service, member)
	}
	return memberIP(service, member)
}

// use registers and subscribes after a delay, and returns when the connection has failed.
func (a *application) use(c client, delay time.Duration) {
	if !survives(c, delay) {
		return
	}
	own := a.number / serviceSize
	if !a.insist(c, func() error { return c.register(a.services[own], a.ip()) }) {
		return
	}
	for k := range subscriptions {
		if !a.insist(c, func() error { return a.subscribe(c, a.services[(a.number*subscriptions+k)%len(a.services)]) }) {
			return
		}
	}
	a.settled.Add(1)
	defer a.settled.Add(-1)
	for survives(c, javaIdle) {
		if !a.healthy(c) {
			return
		}
	}
}

// survives waits, and returns false as soon as the connection ends.
func survives(c client, d time.Duration) bool {
	select {
	case <-c.Ended():
		return false
	case <-time.After(d):
		return true
	}
}

// insist repeats a request until it succeeds, and returns false if the connection fails first.
func (a *application) insist(c client, request func() error) bool {
	for !a.try(c, request) {
		if !a.healthy(c) || !survives(c, javaRedo) {
			return false
		}
	}
	return true
}

func (a *application) try(c client, request func() error) bool {
	for range javaTries {
		if request() == nil {
			return true
		}
		if !survives(c, javaPause) { // the end of a node is not counted
			return false
		}
		a.failedRequests.Add(1)
	}
	return false
}

func (a *application) healthy(c client) bool {
	return a.try(c, func() error {
		_, err := c.ask("HealthCheckRequest", "", `"requestId":""`)
		return err
	})
}

func (a *application) subscribe(c client, service string) error {
	answer, err := c.ask("SubscribeServiceRequest", service, `"subscribe":true,"clusters":""`)
	if err == nil {
		a.receive(answer)
	}
	return err
}

// receive stores the list in a message. Like the SDK, it ignores an older one and one without a name.
func (a *application) receive(message []byte) {
	service := gjson.GetBytes(message, "serviceInfo.name").Str
	if service == "" {
		return
	}
	timeMs, listed := gjson.GetBytes(message, "serviceInfo.lastRefTime").Int(), membersIn(message)
	a.mu.Lock()
	defer a.mu.Unlock()
	held := a.lists[service]
	if timeMs < held.timeMs {
		return
	}
	if listed&^held.now&(1<<retiredMember) != 0 {
		a.revived.Add(1)
	}
	if held.ever&allMembers&^listed != 0 {
		a.shortLists.Add(1)
	}
	if held.now == allMembers {
		a.wholeLists.Add(-1)
	}
	if listed == allMembers {
		a.wholeLists.Add(1)
	}
	a.lists[service] = heldList{timeMs, listed, held.ever | listed}
}

// memberIP returns an address from the range for benchmarks, which ends with the number of the member.
func memberIP(service, member int) string {
	return fmt.Sprintf("198.%d.%d.%d", 18+service/256, service%256, member)
}

func membersIn(message []byte) (listed members) {
	for {
		_, rest, found := bytes.Cut(message, []byte(`"ip":"`))
		if !found {
			return listed
		}
		var ip []byte
		ip, message, _ = bytes.Cut(rest, []byte(`"`))
		if member, err := strconv.Atoi(string(ip[bytes.LastIndexByte(ip, '.')+1:])); err == nil {
			listed |= 1 << member
		}
	}
}
