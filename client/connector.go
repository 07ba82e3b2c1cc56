package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"rollcall/internal/protocol/clienthook"
)

// connector keeps the client connected: its goroutine looks for a server, checks the
// connection, and looks for the next server when the connection ends.
type connector struct {
	client  *Client
	servers *serverList
	ctx     context.Context // ends with close
	cancel  context.CancelFunc
	wg      sync.WaitGroup
	now     atomic.Pointer[currentConn]
	lastErr atomic.Pointer[error] // of a connection or a login; nil: none yet
	number  uint64                // of the last connection
	pauses  backoff
}

// currentConn is the connection that the client uses.
type currentConn struct {
	conn       connection // nil: not connected
	since      time.Time
	replacedCh chan struct{} // closed when another currentConn has replaced this one
}

func newConnector(c *Client, servers *serverList) *connector {
	k := &connector{client: c, servers: servers, pauses: backoff{min: c.cfg.BackoffMin, max: c.cfg.BackoffMax}}
	k.ctx, k.cancel = context.WithCancel(context.Background())
	k.now.Store(&currentConn{since: time.Now(), replacedCh: make(chan struct{})})
	return k
}

func (k *connector) start() { k.wg.Go(k.run) }

// close closes the connection and waits for the goroutine.
func (k *connector) close() {
	k.cancel()
	k.wg.Wait()
}

// current returns the connection, nil if there is none.
func (k *connector) current() connection { return k.now.Load().conn }

func (k *connector) set(conn connection) {
	old := k.now.Swap(&currentConn{conn: conn, since: time.Now(), replacedCh: make(chan struct{})})
	close(old.replacedCh)
}

// next blocks until there is a connection other than old, and returns nil at the end of
// ctx.
func (k *connector) next(ctx context.Context, old connection) connection {
	for {
		now := k.now.Load()
		if now.conn != nil && now.conn != old {
			return now.conn
		}
		select {
		case <-now.replacedCh:
		case <-ctx.Done():
			return nil
		case <-k.ctx.Done():
			return nil
		}
	}
}

func (k *connector) run() {
	for {
		conn := k.connect()
		if conn == nil {
			return
		}
		k.use(conn)
		for conn != nil {
			conn = k.serve(conn)
		}
	}
}

// connect tries one server after another until a connection is set up. It returns nil
// when the client is closed.
func (k *connector) connect() connection {
	for k.ctx.Err() == nil {
		to, round, err := k.servers.next(k.ctx)
		if round && !k.pauses.wait(k.ctx) {
			return nil
		}
		var conn connection
		if err == nil {
			conn, err = k.dial(to)
		}
		if err == nil {
			return conn
		}
		if k.ctx.Err() == nil {
			k.lastErr.Store(&err)
			k.client.log.Warn("connection failed", "err", err)
			k.client.metrics.failed.Inc()
		}
	}
	return nil
}

func (k *connector) dial(to server) (connection, error) {
	timeout := k.client.cfg.ConnectTimeout
	ctx, cancel := context.WithTimeoutCause(k.ctx, timeout, fmt.Errorf("no answer within %v", timeout))
	defer cancel()
	k.login(ctx, to)
	k.number++
	conn, err := k.client.open(ctx, k.number, to)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", to, err)
	}
	return conn, nil
}

// login renews the token if it is due. Without a valid one the server refuses calls with
// an error of its own.
func (k *connector) login(ctx context.Context, to server) {
	if err := k.client.auth.renewIfDue(ctx, to); err != nil {
		k.lastErr.Store(&err)
		k.client.log.Warn("login failed", "server", to.String(), "err", err)
	}
}

// use makes conn the current connection and sends all registrations and subscriptions
// over it.
func (k *connector) use(conn connection) {
	//nolint:sloglint // it is a constant, but of another package
	k.client.log.Info(clienthook.LogConnected, "server", conn.state().server.String(), "conn", conn.state().id)
	k.client.metrics.connects.Inc()
	k.set(conn)
	k.client.redo.connected(conn)
}

// serve uses a connection until it ends. It returns the connection that has replaced it,
// nil if there is none.
func (k *connector) serve(conn connection) (next connection) {
	defer conn.close()
	if next = k.monitor(conn); next != nil {
		k.use(next)
		// Keep the old registrations until the new ones are made: subscribers see no gap.
		ctx, cancel := context.WithTimeout(k.ctx, k.client.cfg.CallTimeout)
		defer cancel()
		k.client.redo.waitIdle(ctx)
		return next
	}
	k.set(nil)
	k.client.redo.disconnected()
	if s := conn.state(); k.ctx.Err() == nil {
		k.lastErr.Store(new(context.Cause(s.ctx)))
		k.client.log.Warn("connection lost", "server", s.server.String(), "conn", s.id, "err", context.Cause(s.ctx))
		k.servers.continueAfter(k.ctx, s.server)
	}
	return nil
}

// monitor checks the connection until it ends, or until another one is to replace it.
func (k *connector) monitor(conn connection) (next connection) {
	s, interval := conn.state(), k.client.cfg.HealthInterval
	timer := time.NewTimer(interval)
	defer timer.Stop()
	sweep := time.Tick(quietTime / 12)
	for {
		check := false
		select {
		case <-k.ctx.Done():
			s.end(ErrClosed)
			return nil
		case <-s.ctx.Done():
			k.pauseIfShort(s)
			return nil
		case r := <-s.moveCh:
			if next := k.move(s, r); next != nil {
				return next
			}
			continue
		case <-sweep:
			k.client.cache.refreshQuiet(cmp.Or(k.client.hooks.QuietTime, quietTime))
			continue
		case <-s.checkCh:
			check = true
		case <-timer.C:
		}
		if s.age() > k.client.cfg.BackoffMax {
			k.pauses.reset()
		}
		k.login(k.ctx, s.server)
		if session, ok := conn.(*grpcSession); ok {
			session.presentToken()
		}
		if check || s.idle() >= interval {
			err := conn.health(k.ctx)
			refusal, refused := errors.AsType[*ServerError](err)
			if err != nil && (!refused || refusal.unregistered() || refusal.Status >= 500) {
				s.end(fmt.Errorf("health check failed: %w", err))
				continue
			}
		}
		timer.Reset(max(interval-s.idle(), interval/10))
	}
}

// pauseIfShort pauses after a connection that ended soon, because a server may accept
// connections only to close them.
func (k *connector) pauseIfShort(s *connState) {
	if k.ctx.Err() == nil && s.age() < k.client.cfg.BackoffMax {
		k.pauses.wait(k.ctx)
	}
}

// move follows a server's request to connect to another server. It returns nil if there
// is no other server.
func (k *connector) move(s *connState, r moveRequest) connection {
	log := k.client.log.With("server", s.server.String())
	to, ok := k.servers.find(k.ctx, r.ip, r.port)
	if !ok || to == s.server {
		k.servers.continueAfter(k.ctx, s.server)
		var err error
		if to, _, err = k.servers.next(k.ctx); err != nil || to == s.server {
			log.Info("server asks to reconnect elsewhere, but there is no other server")
			return nil
		}
	}
	k.pauseIfShort(s)
	next, err := k.dial(to)
	if err != nil {
		log.Warn("server asks to reconnect elsewhere, but the connection failed", "err", err)
		return nil
	}
	log.Info("reconnected at the server's request", "to", to.String())
	k.servers.continueAfter(k.ctx, to)
	return next
}

// backoff is a growing pause with a random part, so that clients do not retry in step.
type backoff struct{ min, max, last time.Duration }

// next returns a pause between half of and the full length, which doubles each time.
func (b *backoff) next() time.Duration {
	b.last = min(max(2*b.last, b.min), b.max)
	return b.last/2 + rand.N(b.last/2+1)
}

// wait waits for the next pause. It returns false at the end of ctx.
func (b *backoff) wait(ctx context.Context) bool {
	select {
	case <-time.After(b.next()):
		return true
	case <-ctx.Done():
		return false
	}
}

func (b *backoff) reset() { b.last = 0 }
