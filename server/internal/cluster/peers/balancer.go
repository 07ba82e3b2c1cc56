package peers

import (
	"context"
	"errors"
	"time"

	"rollcall/server/internal/cluster/peers/internal/peerpb"
	"rollcall/server/internal/service/presence"
)

// Balancer moves gRPC clients to other nodes: all of them while this node is drained, and
// some while it has clearly more than its share, because another node has joined or come
// back.
type Balancer struct {
	clients Clients
	cluster targets
	state   *presence.DrainState
	rate    int // clients moved in a second; 0: only those of a drained node

	// Store is the node's data; optional. While it is not ready, all clients are moved at once. Set it before Start.
	Store interface{ Ready() error }

	// The following belong to the goroutine.
	uneven     int // checks in a row that found the nodes unbalanced
	most       int // the largest total of clients since the first of these checks
	moving     bool
	last       attempt
	nodes      int       // targets at the last check
	pauseUntil time.Time // nobody is moved before
}

// attempt is one round of moving clients.
type attempt struct {
	began       time.Time
	own, others int // clients of this node and of the targets when it began
	asked       int
}

// futile reports whether most of the clients that were asked have stayed or come back. Either count alone would
// also change with applications that start or exit.
func (a attempt) futile(own, others int) bool {
	left, arrived := a.own-own, others-a.others
	return a.asked > 0 && left < a.asked/2 && 2*arrived < a.asked
}

// Clients are the gRPC clients of this node; grpcapi.Server documents them.
type Clients interface {
	Present() int
	Staying() int
	Move(n int, to func() (ip string, port int)) int
	MoveTested(n int, to func() (ip string, port int)) int
	MoveRecovered(n int, to func() (ip string, port int)) int
	Reconnecting() (clients int, by time.Time)
	Expel(ago time.Duration) int
}

// mover is [Clients.Move], or one of its variants for what each SDK tolerates.
type mover func(n int, to func() (ip string, port int)) int

// targets returns the nodes that clients may move to.
type targets interface{ Targets() []Target }

// Target is a node that clients may move to.
type Target struct {
	IP      string // empty if another node has the same, because SDKs find a target by its IP address alone
	Port    int    // of HTTP, by which clients know the node
	Clients int
}

const (
	balanceInterval = time.Second
	drainInterval   = balanceInterval / 10
	minDrainRate    = 100 // clients that a drained node asks in a second at least
	// reconnectTime is how long a client may take to connect elsewhere. A client that does
	// not know the request is disconnected then.
	reconnectTime = 3 * time.Second
	// The nodes are unbalanced when this one has more clients than its share, or another
	// one fewer, by this factor and number, in so many checks in a row. Clients are moved
	// until this node has its share. No node counts clients on their way, so the share is
	// computed from the largest total seen since the first of these checks.
	unevenFactor = 1.2
	unevenMargin = 10
	unevenChecks = 5
	// Clients that have no other address reconnect to this node. If after settleTime fewer than half of
	// those asked are gone, or as many are back within futileTime/5, nobody is moved for
	// futileTime or until the nodes change.
	settleTime = 10 * time.Second
	futileTime = 10 * time.Minute
)

// NewBalancer returns a Balancer that is not started. rate is the number of clients that it
// moves in a second.
func NewBalancer(clients Clients, cluster targets, state *presence.DrainState, rate int) *Balancer {
	return &Balancer{clients: clients, cluster: cluster, state: state, rate: rate}
}

// Run rebalances, and moves the clients of a drained node, until ctx ends.
func (b *Balancer) Run(ctx context.Context) {
	timer := time.NewTimer(balanceInterval)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		move, draining := b.clients.MoveRecovered, b.state.Draining()
		if b.Store != nil && b.Store.Ready() != nil { // no client can recover here
			move, draining = b.clients.Move, true
		}
		if draining {
			b.drain(move, max(b.rate, minDrainRate)/int(time.Second/drainInterval))
			timer.Reset(drainInterval)
			continue
		}
		if b.rate > 0 {
			targets := b.cluster.Targets()
			b.last.asked += b.clients.MoveTested(b.surplus(targets, time.Now()), toFewest(targets))
		}
		timer.Reset(balanceInterval)
	}
}

// surplus returns how many clients to move in this second.
func (b *Balancer) surplus(targets []Target, now time.Time) int {
	own := b.clients.Staying()
	all, fewest := own, own
	for _, t := range targets {
		all += t.Clients
		fewest = min(fewest, t.Clients)
	}
	if len(targets) != b.nodes {
		b.nodes, b.pauseUntil, b.last = len(targets), time.Time{}, attempt{}
	}
	b.most = max(b.most, all)
	share := float64(b.most) / float64(len(targets)+1)
	over := int(float64(own) - share)
	if len(targets) == 0 || over <= 0 || now.Before(b.pauseUntil) {
		b.uneven, b.most, b.moving = 0, 0, false
		return 0
	}
	if !b.moving {
		if float64(own) <= share*unevenFactor+unevenMargin && float64(fewest)*unevenFactor+unevenMargin >= share {
			b.uneven, b.most = 0, 0
			return 0
		}
		if b.uneven++; b.uneven < unevenChecks {
			return 0
		}
	}
	age := now.Sub(b.last.began)
	if b.last.futile(own, all-own) && (b.moving && age >= settleTime || !b.moving && age < futileTime/5) {
		b.pauseUntil, b.last, b.moving = now.Add(futileTime), attempt{}, false
		return 0
	}
	if !b.moving || age >= settleTime {
		b.moving, b.last = true, attempt{began: now, own: own, others: all - own}
	}
	return min(over, b.rate)
}

// rebalance asks clients to move at once until this node has its share, if it exceeds that
// by the factor.
func (b *Balancer) rebalance(factor float64) {
	targets := b.cluster.Targets()
	own := b.clients.Staying()
	all := own
	for _, t := range targets {
		all += t.Clients
	}
	if share := float64(all) / float64(len(targets)+1); len(targets) > 0 && float64(own) > share*(1+factor) {
		b.clients.Move(own-int(share), toFewest(targets))
	}
}

// Rebalance has every node that has more gRPC clients than its share by this factor ask the
// surplus to move, at once.
func (n *Operator) Rebalance(ctx context.Context, factor float64) error {
	if n.Cluster == nil {
		return nil
	}
	n.Balancer.rebalance(factor)
	var errs []error
	for _, node := range others(n.Cluster.members) {
		errs = append(errs, n.Cluster.caller.Call(ctx, node, "Rebalance", &peerpb.RebalanceRequest{Factor: factor}, new(peerpb.RebalanceReply)))
	}
	return errors.Join(errs...)
}

// drain asks up to n clients to move and disconnects those that were asked and are still
// connected. It reports whether no client is left or no node could take them.
func (b *Balancer) drain(move mover, n int) (done bool) {
	targets := b.cluster.Targets()
	if len(targets) == 0 {
		return true
	}
	move(n, toFewest(targets))
	b.clients.Expel(reconnectTime)
	return b.clients.Present() == 0
}

// moveAll asks all clients to move, in batches spread over a time. It returns when they are
// gone, when no node could take them, or when ctx ends.
func (b *Balancer) moveAll(ctx context.Context, within time.Duration) {
	batch := max(minDrainRate/10, b.clients.Present()/max(1, int(within/drainInterval)))
	ticker := time.NewTicker(drainInterval)
	defer ticker.Stop()
	for !b.drain(b.clients.Move, batch) {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// toFewest returns a function that names the target with the fewest clients, including
// those that it has sent there before.
func toFewest(targets []Target) func() (ip string, port int) {
	return func() (string, int) {
		if len(targets) == 0 {
			return "", 0
		}
		fewest := &targets[0]
		for k := range targets {
			if targets[k].Clients < fewest.Clients {
				fewest = &targets[k]
			}
		}
		fewest.Clients++
		return fewest.IP, fewest.Port
	}
}
