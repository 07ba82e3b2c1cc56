package web

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"rollcall/internal/problem"
	"rollcall/server/internal/access"
	"rollcall/server/internal/request/admission"
	"rollcall/server/internal/service/timers"
)

// Config configures a Server.
type Config struct {
	ShutdownTimeout time.Duration     // how long Close waits for running requests
	TLS             *access.TLS       // nil: plain text only
	Timers          *timers.Wheel     // nil: pauses of the process go unnoticed
	Budget          *admission.Budget // nil: bodies reserve no memory
	ContextPath     ContextPath
	Proxies         access.Proxies // may name the client of a request
	// ClientAddressHeader is the one header in which they do; empty: X-Forwarded-For, then X-Real-IP.
	ClientAddressHeader  string
	RequireProxyProtocol bool // they must use the PROXY protocol, and no header applies
}

// Server serves the port. Use [New].
type Server struct {
	cfg       Config
	router    *router
	log       *problem.Reporter
	listener  net.Listener
	http      *http.Server
	closingCh chan struct{}
	abort     context.CancelFunc // ends the contexts of all requests
	callers   *access.Addresses
	refused   sync.Map // connections that callers did not count
	wg        sync.WaitGroup
}

// Keys of the server and the connection in the context of a request.
type (
	serverKey struct{}
	connKey   struct{}
)

// New returns a server on a listener, which it owns. It does not serve yet.
func New(cfg Config, l net.Listener, log *problem.Reporter, frontEnds ...FrontEnd) *Server {
	s := &Server{cfg: cfg, router: newRouter(frontEnds, access.NewRefusals(log)), log: log, callers: access.NewAddresses(), closingCh: make(chan struct{})}
	s.router.context, s.router.timers = cfg.ContextPath, cfg.Timers
	s.router.budget = cfg.Budget
	s.cfg.ClientAddressHeader = http.CanonicalHeaderKey(cfg.ClientAddressHeader)
	s.listener = proxyListener{l, s}
	if cfg.TLS != nil {
		s.listener = cfg.TLS.Listen(s.listener, "http/1.1")
	}
	var requests context.Context
	requests, s.abort = context.WithCancel(context.WithValue(context.Background(), serverKey{}, s))
	s.http = &http.Server{
		Handler:           withoutProxyPassword(s.router),
		BaseContext:       func(net.Listener) context.Context { return requests },
		ConnContext:       func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
		ReadHeaderTimeout: 10 * time.Second,
		ReadTimeout:       30 * time.Second,
		WriteTimeout:      time.Minute,
		IdleTimeout:       2 * time.Minute,
		ConnState:         s.track,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	if len(cfg.Proxies) > 0 {
		s.http.Handler = s.behindProxies(s.http.Handler)
	}
	return s
}

func serverOf(r *http.Request) *Server { return r.Context().Value(serverKey{}).(*Server) }

// Closing returns a channel that is closed when the server of a request begins to close. Long polls and
// streams must end then.
func Closing(r *http.Request) <-chan struct{} { return serverOf(r).closingCh }

// track closes the connections of an address that has too many. Those of trusted proxies count for their clients.
func (s *Server) track(c net.Conn, state http.ConnState) {
	if state != http.StateNew && state != http.StateClosed {
		return
	}
	if proxy := proxyConnOf(c); proxy != nil {
		if state == http.StateClosed {
			proxy.forget()
		}
		return
	}
	ip := ipOf(c.RemoteAddr().String())
	if state == http.StateNew && !s.callers.Add(ip) {
		s.router.refusals.Add(errConnections.Error(), ip)
		s.refused.Store(c, nil)
		_ = c.Close()
	}
	if state == http.StateClosed {
		if _, refused := s.refused.LoadAndDelete(c); !refused {
			s.callers.Remove(ip)
		}
	}
}

// Run serves until ctx ends. It then waits for running requests until the shutdown timeout, which counts from the time
// that shutdownBegan returns; the newest requests still get a fifth of it. After that it ends their contexts, for
// example while they wait for another node, and closes their connections.
func (s *Server) Run(ctx context.Context, shutdownBegan func() time.Time) error {
	s.wg.Go(func() {
		if err := s.http.Serve(s.listener); err != nil && !errors.Is(err, http.ErrServerClosed) {
			problem.HTTPEnded.Set(s.log, problem.Named(s.listener.Addr().String()), err)
		}
	})
	<-ctx.Done()
	return s.close(shutdownBegan())
}

// abortTime is how long requests may take to return after their contexts have ended.
const abortTime = time.Second

func (s *Server) close(began time.Time) error {
	defer s.wg.Wait()
	close(s.closingCh)
	err := s.shutdown(max(s.cfg.ShutdownTimeout-time.Since(began), s.cfg.ShutdownTimeout/5))
	s.abort()
	if err != nil {
		err = s.shutdown(abortTime)
	}
	if err != nil {
		problem.Passing(s.log, "connections with running requests were closed", "err", err)
		return s.http.Close()
	}
	return nil
}

func (s *Server) shutdown(within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	return s.http.Shutdown(ctx)
}
