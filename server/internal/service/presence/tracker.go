package presence

import (
	"hash/maphash"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/service/timers"
)

// Config of a Tracker.
type Config struct {
	Node      string
	Grace     time.Duration // how long instances stay listed after their connection closed
	MoveGrace time.Duration // the same for a client that this node asked to move
	Remember  time.Duration // how long RecentlyLost knows an instance
}

// Tracker tracks the clients of one node. Safe for concurrent use.
type Tracker struct {
	cfg    Config
	router *consistency.Router
	store  consistency.Ephemeral
	log    *slog.Logger
	timers *timers.Wheel
	drain  *DrainState
	begin  time.Time // times of heartbeats are durations since then

	ask func(connection string, alive func()) // set by Connect

	unchecked atomic.Bool // an operator switched the expiry of heartbeats off

	seed   maphash.Seed
	shards [64]shard

	mu         sync.Mutex
	publishers map[string]int // HTTP clients, with the number of services that each is in

	recent   recentlyLost
	removals removals
}

// New returns a tracker that runs its timeouts on wheel. Call it before the stores start.
func New(cfg Config, router *consistency.Router, store consistency.Ephemeral, wheel *timers.Wheel, state *DrainState, log *slog.Logger) *Tracker {
	t := &Tracker{
		cfg: cfg, router: router, store: store, timers: wheel, drain: state, log: log.With("component", "presence"),
		begin: time.Now().Add(-time.Second), // so that no heartbeat is at 0
		seed:  maphash.MakeSeed(), publishers: make(map[string]int),
	}
	for n := range t.shards {
		t.shards[n].byKey = make(map[key]*heartbeat)
	}
	t.recent.byKey = make(map[instanceKey]*naming.Registration)
	router.Watch(t.watch)
	return t
}

// Connect gives the tracker the gRPC front end, which needs the tracker before it exists. Call it before the stores start.
func (t *Tracker) Connect(ask func(connection string, alive func())) { t.ask = ask }

// Ask calls alive when the client of a connection has shown that it is alive. It does not block.
func (t *Tracker) Ask(connection string, alive func()) { t.ask(connection, alive) }

// SetChecking switches the expiry of heartbeats on or off.
func (t *Tracker) SetChecking(on bool) { t.unchecked.Store(!on) }

// Joined says that another node has joined; see [timers.Wheel.Joined]. The store itself postpones what it must.
func (t *Tracker) Joined() { t.timers.Joined() }

// LostState reports whether ephemeral instances were lost, so that only their clients can restore them; see
// [consistency.Ephemeral].
func (t *Tracker) LostState(within time.Duration) bool { return t.store.LostState(within) }
