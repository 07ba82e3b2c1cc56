package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync/atomic"

	"rollcall/internal/text/address"
)

// server is one address of the registry.
type server struct {
	scheme string // http or https
	host   string // as configured: a name or an address
	ip     string // empty until the name is resolved
	port   int    // main port
	path   string // of the HTTP API, such as /nacos
}

// String returns host:port, followed by the address if the host is a name.
func (s server) String() string {
	if s.ip != "" && s.ip != s.host {
		return net.JoinHostPort(s.host, strconv.Itoa(s.port)) + " (" + s.ip + ")"
	}
	return net.JoinHostPort(s.host, strconv.Itoa(s.port))
}

// address returns ip:port, with an offset to the main port.
func (s server) address(offset int) string {
	return net.JoinHostPort(cmp.Or(s.ip, s.host), strconv.Itoa(s.port+offset))
}

// at reports whether the server has this address and main port.
func (s server) at(ip string, port int) bool {
	return s.port == port && (s.ip == ip || s.host == ip)
}

// parseServer parses an entry of Config.Servers.
func parseServer(text string) (server, error) {
	a, err := address.Parse(text)
	if err != nil {
		return server{}, fmt.Errorf("field Servers has %w", err)
	}
	s := server{scheme: a.Scheme, host: a.Host, port: a.Port, path: a.Path}
	if _, err := netip.ParseAddr(a.Host); err == nil {
		s.ip = a.Host
	}
	return s, nil
}

// serverList returns the configured servers in rounds: a random one first, then the
// others in order. It resolves names again for each round. Only one goroutine may use it,
// except for has.
type serverList struct {
	cfg     Config
	servers []server // as configured
	left    []server // of this round
	started bool
	known   atomic.Pointer[[]server] // as resolved last; nil: not yet
}

func newServerList(cfg Config) (*serverList, error) {
	l := &serverList{cfg: cfg}
	if l.cfg.Lookup == nil {
		l.cfg.Lookup = new(net.Resolver).LookupHost
	}
	for _, text := range cfg.Servers {
		s, err := parseServer(text)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(l.servers, s) {
			l.servers = append(l.servers, s)
		}
	}
	return l, nil
}

// next returns the next server. round reports that another round has started, before
// which the caller must pause. It blocks while it resolves names.
func (l *serverList) next(ctx context.Context) (s server, round bool, err error) {
	if len(l.left) == 0 {
		round = l.started
		if l.left, err = l.resolve(ctx); err != nil {
			return server{}, true, err
		}
		if !l.started {
			n := rand.IntN(len(l.left))
			l.left = slices.Concat(l.left[n:], l.left[:n])
			l.started = true
		}
	}
	s, l.left = l.left[0], l.left[1:]
	return s, round, nil
}

// continueAfter continues the round with the servers that follow s.
func (l *serverList) continueAfter(ctx context.Context, s server) {
	all, _ := l.resolve(ctx) // without addresses the round stays as it is
	if n := slices.Index(all, s); n >= 0 {
		l.left = slices.Concat(all[n+1:], all[:n+1])
	}
}

// find returns the configured server with an address and main port.
func (l *serverList) find(ctx context.Context, ip string, port int) (server, bool) {
	all, _ := l.resolve(ctx)
	n := slices.IndexFunc(all, func(s server) bool { return s.at(ip, port) })
	if n < 0 {
		return server{}, false
	}
	return all[n], true
}

// resolve returns all addresses of all servers, without duplicates. It fails if there are
// none.
func (l *serverList) resolve(ctx context.Context) ([]server, error) {
	var all []server
	var errs []error
	for _, s := range l.servers {
		if s.ip != "" {
			all = append(all, s)
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, l.cfg.ConnectTimeout)
		ips, err := l.cfg.Lookup(ctx, s.host)
		cancel()
		if err != nil {
			errs = append(errs, fmt.Errorf("resolve %s: %w", s.host, err))
			continue
		}
		for _, ip := range slices.Compact(slices.Sorted(slices.Values(ips))) {
			s.ip = ip
			all = append(all, s)
		}
	}
	if len(all) == 0 {
		return nil, errors.Join(append(errs, errors.New("no server has an address"))...)
	}
	l.known.Store(new(slices.Clone(all)))
	return all, nil
}

// has reports whether a server had this address when the names were resolved last.
func (l *serverList) has(ip netip.Addr) bool {
	all := l.known.Load()
	return all != nil && slices.ContainsFunc(*all, func(s server) bool {
		known, _ := netip.ParseAddr(s.ip)
		return known.Unmap().WithZone("") == ip.Unmap().WithZone("")
	})
}
