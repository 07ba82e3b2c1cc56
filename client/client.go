package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"sync"
	"time"

	"rollcall/client/internal/work"
	"rollcall/internal/protocol/applied"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/protocol/httpcall"
	"rollcall/naming"
)

// Client registers instances and discovers those of other applications. Use [New]. Its
// methods are safe for concurrent use.
type Client struct {
	cfg       Config
	identity  string // the same for all its connections
	hooks     clienthook.Hooks
	log       *slog.Logger
	metrics   *metrics
	http      *http.Client
	auth      *auth
	notifier  *work.Queue
	cache     *cache
	redo      *redoService
	connector *connector
	udp       *udpReceiver // nil: no pushes over UDP
	disk      *diskCache   // nil: no disk cache
	failover  *failover    // nil with disk
	copies    configCopies
	copyConns copyConnections
	pickers   sync.Map        // pickerKey to *Picker
	wg        sync.WaitGroup  // of Close, which waits for a limited time
	closing   context.Context // ends when Close begins
	end       context.CancelFunc
	close     func() error
}

// State is the state of a client's connection.
type State string

// The states of a client.
const (
	Up   State = "UP"   // connected to a server
	Down State = "DOWN" // not connected; lists are from before the disconnect
)

// New returns a client that works until its Close. It blocks until the client is connected
// to a server, cfg.ConnectWait has passed, or ctx ends. Without a server it returns no
// error: lists may come from the disk cache, registrations are sent once there is a server,
// and Status returns Down. Errors are an invalid configuration, metrics that are registered
// already, and the end of ctx.
func New(ctx context.Context, cfg Config) (*Client, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	servers, err := newServerList(cfg)
	if err != nil {
		return nil, fmt.Errorf("configuration: %w", err)
	}
	log := cfg.logger()
	cfg.Labels = maps.Clone(cfg.Labels)
	c := &Client{cfg: cfg, log: log, metrics: newMetrics(), notifier: work.NewQueue(), copies: configCopies{cfg.CacheDir, log}}
	c.auth = newAuth(c)
	if cfg.TokenFile != "" {
		c.auth.file, err = httpcall.OpenTokenFile(cfg.TokenFile)
		if err != nil {
			return nil, fmt.Errorf("configuration: TokenFile: %w", err)
		}
	}
	hooks := clienthook.From(ctx)
	c.hooks, hooks.Client = *hooks, hooked{c}
	c.identity = applied.Self(hooks.Role)
	c.closing, c.end = context.WithCancel(context.Background())
	c.close = sync.OnceValue(c.shutdown)
	c.http = newHTTPClient(c)
	if other, ok := hooks.TokenOf.(hooked); ok {
		c.auth = other.client.auth
	}
	c.cache = newCache(cfg, c.notifier)
	c.cache.graceForUnseenOnly, c.cache.deferred = hooks.GraceForUnseenOnly, hooks.Deferred
	c.redo = newRedoService(cfg, log, c.cache, c.metrics)
	c.connector = newConnector(c, servers)
	if cfg.CacheDir != "" {
		if c.disk, err = newDiskCache(cfg, log); err != nil {
			return nil, err
		}
		c.cache.disk = c.disk
		if cfg.LoadCacheAtStart {
			c.cache.stored = readLists(c.disk.dir, cfg.Namespace, log)
		}
		c.failover = newFailover(cfg, log, c.cache)
	}
	if cfg.Mode == ModeHTTP && cfg.UDPPushes {
		if c.udp, err = newUDPReceiver(c); err != nil {
			return nil, err
		}
	}
	if err := c.metrics.register(cfg.Metrics, c.redo); err != nil {
		if c.udp != nil {
			c.udp.close()
		}
		return nil, err
	}
	c.start()
	waiting, cancel := context.WithTimeout(ctx, cfg.ConnectWait)
	defer cancel()
	if c.connector.next(waiting, nil) == nil && ctx.Err() != nil {
		return nil, errors.Join(context.Cause(ctx), c.Close())
	}
	return c, nil
}

func (c *Client) start() {
	if c.udp != nil {
		c.udp.start()
	}
	if c.disk != nil {
		c.disk.start()
		c.failover.start()
	}
	c.notifier.Start(c.cfg.Callbacks)
	c.cache.reporter.Start(1)
	c.redo.start()
	c.connector.start()
}

// Close deregisters the client's instances, ends all subscriptions and the connection, and
// waits for its goroutines, for cfg.CloseTimeout at most. The error names a deregistration
// or a callback that did not end in time; the server also deregisters the instances when
// the connection ends. Further calls return the same error.
func (c *Client) Close() error { return c.close() }

func (c *Client) shutdown() error {
	c.end()
	timeout := c.cfg.CloseTimeout / 2
	ctx, cancel := context.WithTimeoutCause(context.Background(), timeout, fmt.Errorf("not done within %v", timeout))
	defer cancel()
	var errs []error
	if err := c.redo.deregisterAll(ctx); err != nil {
		errs = append(errs, fmt.Errorf("deregister: %w", err))
	}
	doneCh := make(chan struct{})
	c.wg.Go(func() {
		defer close(doneCh)
		c.connector.close()
		c.redo.close()
		if c.udp != nil {
			c.udp.close()
		}
		c.cache.close()
		if c.disk != nil {
			c.failover.close()
			c.disk.close()
		}
		c.cache.reporter.Close()
		c.notifier.Close()
		c.http.CloseIdleConnections()
		c.metrics.unregister()
	})
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-doneCh:
	case <-timer.C:
		errs = append(errs, fmt.Errorf("close: not all goroutines ended within %v; does a callback block?", timeout))
	}
	return errors.Join(errs...)
}

// Status returns Up while the client is connected to a server, else Down.
func (c *Client) Status() State {
	if c.connector.current() != nil {
		return Up
	}
	return Down
}

// Server returns the current server as host:port, followed by the address if the host is a
// name. It returns an empty string while the client is not connected.
func (c *Client) Server() string {
	if conn := c.connector.current(); conn != nil {
		return conn.state().server.String()
	}
	return ""
}

// open connects to a server. It blocks until the connection is set up.
func (c *Client) open(ctx context.Context, number uint64, to server) (connection, error) {
	state := c.newConnState(ctx, number, to)
	if c.cfg.Mode == ModeHTTP {
		return c.openHTTP(ctx, state)
	}
	return c.openGRPC(ctx, state)
}

// complete fills in defaults: the client's namespace and the default group.
func (c *Client) complete(svc naming.ServiceKey) naming.ServiceKey {
	if svc.Namespace == "" {
		svc.Namespace = c.cfg.Namespace
	}
	if svc.Group == "" {
		svc.Group = naming.DefaultGroup
	}
	return svc
}

// key completes and validates a service's key.
func (c *Client) key(svc naming.ServiceKey) (naming.ServiceKey, error) {
	svc = c.complete(svc)
	if svc.Namespace != c.cfg.Namespace {
		return svc, fmt.Errorf("namespace is %q, but the client uses %q: leave it empty, or create another client", svc.Namespace, c.cfg.Namespace)
	}
	return svc, naming.CheckKey(svc)
}

// pushed handles a list that a server pushed over gRPC.
func (c *Client) pushed(number uint64, body []byte) error {
	m, err := decodeMessage(body)
	switch {
	case err != nil:
		c.redo.refreshAll() // the service of the push is unknown
		return err
	case m.service == nil:
		return errNoList
	}
	c.update(number, m.service)
	return nil
}

// update passes a pushed list to its entry, if the client still has one.
func (c *Client) update(number uint64, s *Service) {
	c.metrics.pushes.Inc()
	s.Key.Namespace = c.cfg.Namespace
	if e := c.cache.find(s.Key); e != nil && e.push(s, number) == outdated {
		c.redo.refresh(s.Key)
	}
}
