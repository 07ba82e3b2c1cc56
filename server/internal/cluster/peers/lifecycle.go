package peers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"rollcall/distro"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/raftstore"
	"rollcall/server/internal/service/presence"
)

// errStandalone refuses the calls that need other nodes.
var errStandalone = errors.New("this node is standalone: there is no other node that its clients could move to; start it with --join")

// Lifecycle runs drain, graceful shutdown and permanent removal of a cluster node. It is nil on
// a standalone one.
type Lifecycle struct {
	cluster    *Cluster
	members    *distro.Members
	persistent *raftstore.Store
	ephemeral  *distro.Store
	drain      *presence.DrainState
	balancer   *Balancer
	timeout    time.Duration // of a graceful shutdown
	log        *slog.Logger

	leaving atomic.Bool
	leaveCh chan struct{} // closed when an operator asked the node to leave
}

const (
	// handOverShare is the part of the shutdown timeout in which clients move. The rest is
	// for requests under way and the stores.
	handOverShare = 0.4
	// removalTimeout bounds how long the leader is asked to remove a server from Raft.
	removalTimeout = 10 * time.Second
	removalRetry   = removalTimeout / 100 // while leadership moves
)

// LeaveTimeout is how long a node that an operator told to leave tries to get out of Raft.
const LeaveTimeout = time.Minute

// NewLifecycle returns the lifecycle of a node. timeout bounds its graceful shutdown.
func NewLifecycle(cluster *Cluster, members *distro.Members, persistent *raftstore.Store, ephemeral *distro.Store,
	state *presence.DrainState, balancer *Balancer, timeout time.Duration, log *slog.Logger,
) *Lifecycle {
	return &Lifecycle{
		cluster: cluster, members: members, persistent: persistent, ephemeral: ephemeral, drain: state, balancer: balancer,
		timeout: timeout, log: log.With("component", "peers"), leaveCh: make(chan struct{}),
	}
}

// Run runs the balancer. It must have returned before [Lifecycle.HandOver].
func (l *Lifecycle) Run(ctx context.Context) { l.balancer.Run(ctx) }

// Drain moves all clients to other nodes and takes no new ones, until it is called with
// false or the node restarts. The node serves the clients that are still connected. It does
// not block for longer than it takes to send a message.
func (l *Lifecycle) Drain(on bool) error {
	if l == nil {
		return errStandalone
	}
	if !l.drain.Set(on) {
		return nil
	}
	l.ephemeral.Drain(on)
	l.log.Info("draining", "on", on)
	return l.announce(on, false)
}

func (l *Lifecycle) announce(draining, leaving bool) error {
	return l.members.Update(func(m *distro.Member) { m.Draining, m.Leaving = draining, leaving })
}

// Leave starts the permanent removal of the node; its process has to close the node. The
// error says why the other nodes could not go on without it.
func (l *Lifecycle) Leave() error {
	if l == nil {
		return errStandalone
	}
	if err := l.mayLeave(); err != nil {
		return err
	}
	if l.leaving.CompareAndSwap(false, true) {
		close(l.leaveCh)
	}
	return nil
}

// Left returns a channel that is closed when an operator asked the node to leave.
func (l *Lifecycle) Left() <-chan struct{} { return l.leaveCh }

// LeaveOnClose makes the coming shutdown a permanent removal.
func (l *Lifecycle) LeaveOnClose() { l.leaving.Store(true) }

// mayLeave returns an error if the cluster would have no majority without this node and the
// others that are leaving.
func (l *Lifecycle) mayLeave() error {
	voters, alive := 0, 0
	for _, s := range l.persistent.State().Servers {
		m, _ := l.members.ByID(s.ID)
		if s.Voter && s.ID != l.persistent.ID() && (!m.Alive || !m.Leaving) {
			voters++
			if s.Alive {
				alive++
			}
		}
	}
	if alive <= voters/2 {
		return fmt.Errorf("without this node %d of %d voters are alive, which is no majority: remove nodes that are dead, or start them, first", alive, voters)
	}
	return nil
}

// HandOver is the first step of a shutdown: clients move, and leadership is transferred.
func (l *Lifecycle) HandOver() error {
	began := time.Now()
	if err := l.Drain(true); err != nil {
		l.log.Debug("other nodes were not told about the shutdown", "err", err)
	}
	within := time.Duration(float64(l.timeout) * handOverShare)
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	before := l.balancer.clients.Present()
	if before > 0 && len(l.cluster.Targets()) == 0 {
		// In a rolling restart, a peer may have become ready since its last answer.
		asking, stop := context.WithTimeout(ctx, within/4)
		l.cluster.states.poll(asking)
		stop()
	}
	l.balancer.moveAll(ctx, within/2)
	l.log.Info("clients were moved", "clients", before, "left", l.balancer.clients.Present(), "took", time.Since(began).Round(time.Millisecond))
	if err := l.persistent.StepDown(); err != nil {
		problem.Passing(l.log, "leadership was not transferred", "err", err)
	}
	return nil
}

// End is a later step of a shutdown: a node that leaves permanently is removed from Raft.
// Call it after the front ends are closed, because a node outside Raft shows no new write.
func (l *Lifecycle) End() error {
	if !l.leaving.Load() {
		return nil
	}
	if err := l.leave(); err != nil {
		problem.PassingError(l.log, "this node still counts for the majority; remove it on another node", "err", err)
		return fmt.Errorf("leave the cluster: %w", err)
	}
	l.log.Info("left the cluster")
	return nil
}

// leave asks the leader to remove this node until it is no longer in Raft's configuration. One success is
// not enough: the leader may be replaced, or promote the node at that moment.
func (l *Lifecycle) leave() error {
	limit := removalTimeout / 2 // the service manager waits
	select {
	case <-l.leaveCh:
		limit = LeaveTimeout
	default:
	}
	if err := l.announce(true, true); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	for {
		gone, err := l.removeSelf(ctx)
		if gone {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(removalRetry):
		}
	}
}

// removeSelf asks all other nodes to remove this one, because a node outside Raft does not
// know the leader. gone means that the leader has no such node.
func (l *Lifecycle) removeSelf(ctx context.Context) (gone bool, err error) {
	if err := l.mayLeave(); err != nil {
		return false, err
	}
	if st := l.persistent.State(); st.Leader == st.ID {
		return false, errors.Join(l.persistent.StepDown(), errors.New("this node still leads"))
	}
	for _, node := range others(l.members) {
		asking, cancel := context.WithTimeout(ctx, removalTimeout/10)
		answer := removeOn(asking, l.cluster.caller, node, l.persistent.ID())
		cancel()
		if invalid, ok := errors.AsType[*naming.InvalidError](answer); ok && invalid.Fault == naming.FaultResourceUnknown {
			return true, nil
		}
		err = errors.Join(err, answer)
	}
	return false, err
}
