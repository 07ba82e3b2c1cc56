package consistency

import (
	"context"
	"time"

	"rollcall/naming"
)

// Store is a replicated table of published instances. Both implementations and the fake of
// storetest pass storetest.Run. All methods are safe for concurrent use.
type Store interface {
	Reader
	// Publish replaces everything that the publisher has in the service. It returns when the
	// change is applied here and, for persistent data, committed, or when ctx ends.
	// ErrNoLeader, ErrReadOnly, ErrUnknownOutcome and *RedirectError, which names the leader,
	// belong to persistent data.
	Publish(ctx context.Context, p Publication) error
}

// Reader is a [Store] without its write.
type Reader interface {
	// Published returns the instances of the publisher in the service, in no particular
	// order; nil if it has none.
	Published(svc naming.ServiceKey, publisher string) []*naming.Registration
	// Service returns the service; ok is false if the store has no data of it. Among several
	// publishers of one address the newest version is shown. The maps are the caller's, the slices are shared.
	Service(svc naming.ServiceKey) (s naming.Service, ok bool)
	// ServiceAt is Service with only the instance, override, verdict and cluster of one key. Its cost
	// hardly grows with the service.
	ServiceAt(svc naming.ServiceKey, k naming.InstanceKey) (s naming.Service, ok bool)
	// AtAddress returns the instances of all publishers at ip:port, in every spelling of the ip, sorted
	// by key and publisher. Its cost hardly grows with the service.
	AtAddress(svc naming.ServiceKey, ip string, port int) []Datum
	// Matching returns the instances of all publishers that fit, sorted by key and publisher. It
	// copies no others. fits runs under the lock of the table: it must not call the store.
	Matching(svc naming.ServiceKey, fits func(*naming.Registration) bool) []Datum
	// Stat returns facts about a service in constant time; the zero value if it does not exist.
	Stat(svc naming.ServiceKey) Stat
	// Usage returns what a namespace holds, in constant time.
	Usage(namespace string) Usage
	// Services returns the sorted keys of the services of a namespace, or of all namespaces
	// if it is empty. The caller must not modify the slice.
	Services(namespace string) []naming.ServiceKey
	// Publications returns the publications of the service, sorted by publisher. The slice is
	// the caller's.
	Publications(svc naming.ServiceKey) []Publication
	// Watch adds a receiver of each change; call it before Start. See [DataStore.Watch].
	Watch(fn func(Change))
	// Listen adds a receiver of notices, under the same rules.
	Listen(fn func(ServiceChanged))
	// Ready returns nil once local data is complete, otherwise the reason why it is not.
	Ready() error
}

// Persistent is a store that also has records: settings, overrides and all other data that
// operators write. It passes storetest.RunPersistent too.
type Persistent interface {
	Store
	// WaitConsistent waits until this node shows every write that any node acknowledged
	// before the call. Without a leader it returns ErrNoLeader within seconds.
	WaitConsistent(ctx context.Context) error
	// AppliedIndex returns a number that grows with each write that this node applies.
	AppliedIndex() uint64
	// Update changes one record. It fails with ErrConflict if its condition or its [Basis] does not hold.
	// It refuses what [Update.Check] refuses. Otherwise it blocks and fails as Publish does.
	Update(ctx context.Context, u Update) error
	// Record returns a record; its version is 0 if there is none.
	Record(k RecordKey) Record
	// Records returns the records of a service, or those that belong to none if the key is
	// zero, sorted by their keys. Of a service, an empty collection means all. The slice is the
	// caller's, the values are not.
	Records(svc naming.ServiceKey, collection string) []Record
}

// Stat are facts about one service in one store.
type Stat struct {
	Exists    bool             // there is an instance or a record
	Instances int              // published instances, doubles by several publishers counted
	Bytes     int              // see Usage
	IP        string           // of the instance that was published last
	Overrides int              // operator overrides
	Doubts    int              // instances published as unhealthy, disabled or without weight, and verdicts but passed checks
	Named     int              // instances whose ip is a host name
	Settings  *naming.Settings // nil when there are none

	// The service's key and the metadata of its last publication. Callers that store them can
	// share these instead of copies.
	Key      naming.ServiceKey
	Metadata naming.Metadata
}

// Ephemeral is the store of ephemeral instances. It removes an instance without a deregistration
// when no node knows that its client is alive.
type Ephemeral interface {
	Store
	// Lose says that a client is gone: its connection closed, or its heartbeats expired. Its
	// instances stay listed for some time, so that it can come back, here or elsewhere.
	Lose(svc naming.ServiceKey, publisher string, loss Loss)
	// Registered is Published for a connection to this node. It includes the instances that are not listed until
	// their client has shown that it is alive.
	Registered(svc naming.ServiceKey, connection string) []*naming.Registration
	// Stamp returns the time of an arrival by the clock that the nodes share.
	Stamp(a Arrival) naming.Stamp
	// Life returns the life that a client would continue if it reconnected and registered an address now. Do not call
	// it from a watcher or listener.
	Life(svc naming.ServiceKey, k naming.InstanceKey) naming.Life
	// MarkUnhealthy says that an HTTP client has sent no heartbeats for so long that its instance is
	// to be marked unhealthy.
	MarkUnhealthy(svc naming.ServiceKey, publisher string)
	// Heartbeat takes a heartbeat of an HTTP client. It cancels what Lose and MarkUnhealthy began,
	// makes the instance healthy and returns it; nil if the client is not registered. It fails
	// only if the store does not run.
	Heartbeat(svc naming.ServiceKey, publisher string) (*naming.Registration, error)
	// OwnsTimer reports whether this node keeps the heartbeat timer of an HTTP client.
	OwnsTimer(svc naming.ServiceKey, publisher string) bool
	// LostState reports whether the instances were lost, so that clients have to register them
	// again: the last run of this node crashed without leaving a usable journal, and no other node
	// has been running for longer than within.
	LostState(within time.Duration) bool
}

// Loss describes a client that is gone without a deregistration.
type Loss struct {
	Cause Cause
	Stay  time.Duration // how long its instances stay listed
	// ReturnWithin is set if the client has closed its connection. If it opens no other one in this time, its process
	// counts as ended.
	ReturnWithin time.Duration
}

// ProbeTarget is an ephemeral instance to which this node may open a connection.
type ProbeTarget struct {
	IP   string
	Port int
	Ref  any // by which the store that has returned the target finds the instance
}
