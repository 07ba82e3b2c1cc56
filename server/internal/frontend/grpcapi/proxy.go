package grpcapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"google.golang.org/grpc/metadata"

	"rollcall/internal/problem"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

// clientOf returns the address of the client of a new transport, and the connection to read from. It runs on
// the transport's goroutine, under the library's deadline of [setupTimeout]. Meanwhile the connection counts for
// the limit of the proxy's address.
func (s *Server) clientOf(raw net.Conn) (from string, via access.Via, rest net.Conn, err error) {
	if sender := raw.RemoteAddr().String(); s.cfg.Proxies.Trust(sender) {
		ip, _, _ := net.SplitHostPort(sender)
		if err := s.countAddress(ip); err != nil {
			return "", 0, nil, err
		}
		defer s.callers.Remove(ip)
	}
	from, via, rest, err = s.cfg.Proxies.ClientOfConn(raw)
	if err != nil && !errors.Is(err, io.EOF) {
		s.refusals.Add("invalid or late header of the PROXY protocol", from)
	}
	if via == access.FromProxy && s.cfg.RequireProxyProtocol {
		via = access.Unidentified
	}
	return from, via, rest, err
}

// proxied reports whether the connection or the HTTP/2 headers of its first call show a proxy, trusted or not.
func (c *conn) proxied(ctx context.Context) bool {
	c.inspect.Do(func() {
		sent, _ := metadata.FromIncomingContext(ctx)
		headers := make(http.Header, len(sent))
		for name, values := range sent {
			headers[http.CanonicalHeaderKey(name)] = values
		}
		c.showsProxy = web.FromSidecar(c.raw) || web.ShowsProxy(headers)
	})
	return c.showsProxy
}

// countAddress adds a connection to those of an address, unless it has too many.
func (s *Server) countAddress(ip string) error {
	if !s.callers.Add(ip) {
		s.refusals.Add("too many connections of one address", ip)
		return fmt.Errorf("%s has too many connections", ip)
	}
	return nil
}

// separation warns of proxies that forward single calls of HTTP/2 instead of connections. Safe for
// concurrent use.
//
// A call without a setup proves nothing: after a restart of the node, the libraries of SDKs send calls on a
// transport that they have replaced by themselves. But there the next stream works. Behind such a proxy
// one stream after the other ends without a call, or one stays without calls.
type separation struct {
	log *problem.Reporter

	mu       sync.Mutex
	suspects *simplelru.LRU[sender, *suspect]
}

// sender tells the clients behind a proxy apart.
type sender struct{ socketIP, reportedIP string }

type suspect struct {
	strayAt  time.Time // last call on a connection without a stream
	unusedAt time.Time // last end of a stream without a call
	unused   int       // such ends, each within a minute of the one before
}

const (
	maxSuspects    = 1024
	maxReportedIP  = 64               // bytes; the client chooses the text
	unusedStreams  = 2                // of one client, for a warning
	unusedTime     = 15 * time.Second // of one stream, for a warning; idle SDKs call every 5 s
	callsElsewhere = "the calls of a client arrive on other connections than its stream"
)

func newSeparation(log *problem.Reporter) *separation {
	suspects, _ := simplelru.NewLRU[sender, *suspect](maxSuspects, nil) // fails only for a size of 0
	return &separation{log: log, suspects: suspects}
}

func (s *separation) suspectLocked(from, reportedIP string) *suspect {
	key := sender{reportedIP: fmt.Sprintf("%.*s", maxReportedIP, reportedIP)}
	key.socketIP, _, _ = net.SplitHostPort(from)
	x, ok := s.suspects.Get(key)
	if !ok {
		x = new(suspect)
		s.suspects.Add(key, x)
	}
	return x
}

// strayCall notes a call on a connection without a stream.
func (s *separation) strayCall(c *conn, reportedIP string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.suspectLocked(c.from, reportedIP).strayAt = time.Now()
}

// streamEnded notes the end of a stream. One without a call is suspect if calls or the server check
// of its client went to another connection.
func (s *separation) streamEnded(c *conn, began time.Time) {
	c.mu.Lock()
	registered, reportedIP := c.registered, c.reportedIP
	c.mu.Unlock()
	if !registered || c.called.Load() {
		return
	}
	s.mu.Lock()
	x := s.suspectLocked(c.from, reportedIP)
	if time.Since(x.unusedAt) > time.Minute {
		x.unused = 0
	}
	suspicious := c.checks.Load() == 0 || !x.strayAt.Before(began)
	// Several streams that end together count once: their process has ended, or this node stops.
	// The Java SDK opens the next stream before it ends the last, so a new stray call also separates two.
	separateAttempt := x.unused == 0 || began.After(x.unusedAt) || x.strayAt.After(x.unusedAt)
	if suspicious && separateAttempt {
		x.unused, x.unusedAt = x.unused+1, time.Now()
	}
	proven := suspicious && x.unused >= unusedStreams
	s.mu.Unlock()
	if proven {
		s.warn(c, callsElsewhere)
	}
}

// streamAnswered notes a message on a stream. A proxy with a pool sends calls on a connection that
// an earlier stream has set up. They succeed, so the client keeps its unused stream and gets no pushes.
func (s *separation) streamAnswered(c *conn, began time.Time) {
	if c.called.Load() || time.Since(began) < unusedTime {
		return
	}
	c.mu.Lock()
	reportedIP := c.reportedIP
	c.mu.Unlock()
	s.mu.Lock()
	proven := s.suspectLocked(c.from, reportedIP).strayAt.Sub(began) >= unusedTime
	s.mu.Unlock()
	if proven {
		s.warn(c, callsElsewhere)
	}
}

// secondStream notes a stream on a connection that has one. Each client begins with a server check.
func (s *separation) secondStream(c *conn) {
	if c.checks.Load() > 1 {
		s.warn(c, "the streams of several clients arrive on one connection")
	}
}

func (s *separation) warn(c *conn, cause string) {
	problem.ProxySeparates.Seen(s.log, problem.Self(), nil, "from", c.raw.RemoteAddr().String(), "cause", cause,
		"remedy", "forward the gRPC port as TCP: a stream block instead of grpc_pass in nginx, tcp_proxy in Envoy; "+
			"see docs/operate/proxy.md")
}
