package grpcapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// turnTimeout bounds the wait for earlier writes. It is the longest request timeout of an SDK. The Java SDK repeats a
// request without canceling the last, so its writes would otherwise use up the streams of the connection.
const turnTimeout = 10 * time.Second

// writeOrder makes the persistent writes of a connection to one subject take effect in the order of their arrival.
// A write that has timed out at its client is still executed, and must not undo its successor. Writes to different
// subjects run at the same time, so that Raft can combine them.
type writeOrder struct {
	mu    sync.Mutex
	turns []*turn // in the order of their arrival; at most maxStreams
}

// subject is what a persistent write changes: a configuration with its gray releases, or an address of a service.
type subject struct {
	key      naming.ServiceKey
	ip, port wire.Str
}

// subjectOf returns the subject of a write. Its handler refuses a request that is unreadable.
func subjectOf(p *wire.Payload) subject {
	if p.Type == wire.TypeConfigPublish || p.Type == wire.TypeConfigRemove {
		var q wire.ConfigName
		_ = json.Unmarshal(p.JSON(), &q)
		return subject{key: q.Key()}
	}
	var q struct {
		wire.ServiceName
		Instance struct{ IP, Port wire.Str }
	}
	_ = json.Unmarshal(p.JSON(), &q)
	return subject{q.Key(), q.Instance.IP, q.Instance.Port}
}

// turn is the position of one write.
type turn struct {
	order   *writeOrder
	subject subject
	firstCh chan struct{} // closed when no earlier write to the subject is left
}

// join appends a write. The caller must call leave.
func (o *writeOrder) join(s subject) *turn {
	o.mu.Lock()
	defer o.mu.Unlock()
	t := &turn{order: o, subject: s, firstCh: make(chan struct{})}
	o.turns = append(o.turns, t)
	if o.firstLocked(s) == t {
		close(t.firstCh)
	}
	return t
}

func (o *writeOrder) firstLocked(s subject) *turn {
	if n := slices.IndexFunc(o.turns, func(t *turn) bool { return t.subject == s }); n >= 0 {
		return o.turns[n]
	}
	return nil
}

// await waits until the earlier writes to the subject have ended. It returns false if ctx ends first, or after
// turnTimeout.
func (t *turn) await(ctx context.Context) bool {
	select {
	case <-t.firstCh:
		return true
	case <-ctx.Done():
	case <-time.After(turnTimeout):
	}
	return false
}

// leave removes a write that has ended or given up.
func (t *turn) leave() {
	o := t.order
	o.mu.Lock()
	defer o.mu.Unlock()
	wasFirst := o.firstLocked(t.subject) == t
	o.turns = slices.DeleteFunc(o.turns, func(other *turn) bool { return other == t })
	if next := o.firstLocked(t.subject); wasFirst && next != nil {
		close(next.firstCh)
	}
}

var errOvertaking = errors.New(
	"an earlier write of this connection to the same configuration or instance has not ended: try again")

// refuseOvertaking answers a write that has not got its turn. It returns nil if the caller has gone.
func (c *call) refuseOvertaking(ctx context.Context) *wire.Payload {
	c.failure = errOvertaking
	switch {
	case ctx.Err() != nil:
		return nil
	case c.payload.Type == wire.TypePersistentInstance:
		return wire.ErrorAnswer(500, 500, errOvertaking.Error()) // the SDKs repeat a registration only after this type
	}
	return wire.ConfigRefused(c.answer, http.StatusServiceUnavailable, errOvertaking.Error())
}
