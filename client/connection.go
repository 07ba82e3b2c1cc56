package client

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"rollcall/naming"
)

// connection is the connection to one server: a [grpcSession] or an [httpSession]. Its
// methods are safe for concurrent use. Those with a context block until the answer, an
// error or the end of ctx.
type connection interface {
	// register makes list the instances that this client has in a service.
	register(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error
	// deregister removes the instances that this client has in a service. list holds
	// those that a server accepted last.
	deregister(ctx context.Context, svc naming.ServiceKey, list []naming.Instance) error
	// subscribe subscribes to a service and passes the first list to the entry.
	subscribe(ctx context.Context, e *entry) error
	unsubscribe(ctx context.Context, svc naming.ServiceKey) error
	// watch subscribes to the names of the services that match a pattern.
	watch(ctx context.Context, p *pattern) error
	unwatch(ctx context.Context, p *pattern) error

	query(ctx context.Context, svc naming.ServiceKey, f naming.Filter) (*Service, error)
	services(ctx context.Context, group string, page, size int) (names []string, count int, err error)
	// persistent registers or deregisters a persistent instance. It returns
	// ErrUnsupported if the server accepts that over HTTP only, as those before 2.3 do.
	persistent(ctx context.Context, operation string, svc naming.ServiceKey, i naming.Instance) error

	// config reads a configuration. A missing one has no content.
	config(ctx context.Context, k naming.ServiceKey) (AppConfig, error)
	// publish stores a configuration, if it has the checksum oldMD5 or that is empty.
	publish(ctx context.Context, k naming.ServiceKey, a AppConfig, oldMD5 string) error
	removeConfig(ctx context.Context, k naming.ServiceKey) error
	// listen reports whether the server has another checksum. If not, it sends a notice of the next change.
	listen(ctx context.Context, k naming.ServiceKey, md5 string) (changed bool, err error)
	unlisten(ctx context.Context, k naming.ServiceKey) error

	// health checks that the server answers and knows the connection.
	health(ctx context.Context) error
	// callFailed closes or checks the connection, depending on the error of a call.
	callFailed(err error)
	// close closes the connection and waits for its goroutines.
	close()
	state() *connState
}

// connState is the state that both kinds of connections share.
type connState struct {
	client *Client
	log    *slog.Logger
	number uint64 // increases with each connection of the client
	server server
	id     string // connection id of the server; may be empty
	began  time.Time
	active atomic.Int64 // time of the last answer, nanoseconds since began

	ctx     context.Context         // ends with the connection
	end     context.CancelCauseFunc // ends the connection with a reason; does not block
	checkCh chan struct{}           // capacity 1: requests a health check
	moveCh  chan moveRequest        // capacity 1
}

// moveRequest is a server's request to connect to another server.
type moveRequest struct {
	ip   string // empty: any
	port int
}

func (c *Client) newConnState(ctx context.Context, number uint64, s server) *connState {
	state := &connState{
		client: c, log: c.log.With("server", s.String()), number: number, server: s, began: time.Now(),
		checkCh: make(chan struct{}, 1), moveCh: make(chan moveRequest, 1),
	}
	state.ctx, state.end = context.WithCancelCause(context.WithoutCancel(ctx))
	return state
}

func (s *connState) state() *connState { return s }

// answered records that the server has answered.
func (s *connState) answered() { s.active.Store(int64(time.Since(s.began))) }

// idle returns the time since the server's last answer.
func (s *connState) idle() time.Duration { return s.age() - time.Duration(s.active.Load()) }

func (s *connState) age() time.Duration { return time.Since(s.began) }

func (s *connState) callFailed(err error) {
	refusal, refused := errors.AsType[*ServerError](err)
	switch {
	case !refused, refusal.Status >= 500: // a proxy answers with 5xx for a server that is down
		select {
		case s.checkCh <- struct{}{}:
		default:
		}
	case refusal.unregistered(),
		// Until a server has processed the setup, it may answer -401 on a good connection.
		refusal.Code == codeGone && s.age() > s.client.cfg.ConnectTimeout:
		s.end(err)
	}
}
