package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"rollcall/client"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/protocol/copies"
)

// Registry says how to reach one side.
type Registry struct {
	Servers []string
	TLS     *tls.Config // nil: none
	// A link authenticates with Username and Password, with Token, or with TokenFile.
	Username, Password string
	Token, TokenFile   string
	Nacos              bool // it is no Rollcall cluster
	Legacy             bool // it is Nacos 1.x, which has no gRPC
	// NewToken returns the current value of a Token that changes; nil: it does not.
	NewToken func(context.Context) (string, error)
}

// String returns the addresses.
func (r Registry) String() string { return strings.Join(r.Servers, ",") }

// subject returns the addresses as all links name them, whatever their order.
func (r Registry) subject() string { return strings.Join(slices.Sorted(slices.Values(r.Servers)), ",") }

const (
	// gracePeriod is the time after a reconnect in which providers register again at a restarted server.
	gracePeriod = 10 * time.Second
	quietTime   = 5 * time.Minute
)

var (
	errNoCopies = errors.New("it does not accept copies: check that the address leads to a Rollcall node")
	errSwitched = errors.New("the address now leads to Rollcall: give the link the addresses of the Nacos nodes, not a name that you switch")
)

// connection is a client of one side.
type connection struct {
	*client.Client
	hooks clienthook.Client

	abandoned atomic.Int64 // how often the link has closed it to remove a copy

	// Used by the supervisor only.
	answeredAt time.Time
	outdatedAt time.Time // zero: its lists are current
}

// lostAt returns the start of an outage that is noticed now: at the latest, when a health check was due.
func (c *connection) lostAt(now time.Time) time.Time {
	if due := c.answeredAt.Add(client.DefaultConfig().HealthInterval); !c.answeredAt.IsZero() && due.Before(now) {
		return due
	}
	return now
}

// connect returns a client of a side. It connects in the background.
func (l *link) connect(ctx context.Context, side Side, namespace string) (*connection, error) {
	r, cfg, c := l.cfg.Sides[side], client.DefaultConfig(), new(connection)
	cfg.Servers, cfg.TLS, cfg.Username, cfg.Password = r.Servers, r.TLS, r.Username, r.Password
	cfg.Token, cfg.TokenFile = r.Token, r.TokenFile
	cfg.Namespace, cfg.GracePeriod, cfg.ConnectWait = namespace, gracePeriod, 0
	// A busy server must not be taken for a failed one: the copies of a connection go with it.
	cfg.CallTimeout, cfg.ConnectTimeout, cfg.HealthTimeout = attemptTimeout, 5*time.Second, 5*time.Second
	cfg.Calls = 4
	abilities := map[string]bool{copies.Ability: true, copies.ReportAbility: l.readers[side] == nil && l.reportsTo(side)}
	hooks := &clienthook.Hooks{Abilities: abilities, QuietTime: quietTime, GraceForUnseenOnly: true, NewToken: r.NewToken}
	if l.readers[side] != nil {
		hooks.TokenOf = l.readers[side].hooks
	}
	hooks.Admit = func(abilities map[string]bool) error {
		switch {
		case l.paused():
			return errPaused
		case r.Nacos && abilities[copies.Ability]:
			return errSwitched
		case !r.Nacos && !abilities[copies.Ability]:
			return errNoCopies
		}
		return nil
	}
	cfg.App = "rollcall"
	if !l.readOnly { // the nodes must not take a comparison for a link
		cfg.App, cfg.Labels = copies.App, map[string]string{copies.FromLabel: l.cfg.Sides[side.Other()].String()}
	}
	if r.Legacy {
		cfg.Mode, cfg.Labels = client.ModeHTTP, nil
	}
	var err error
	if c.Client, err = client.New(clienthook.With(ctx, hooks), cfg); err != nil {
		return nil, fmt.Errorf("connect to %s: %w", r, err)
	}
	c.hooks = hooks.Client
	l.mu.Lock()
	defer l.mu.Unlock()
	l.connections[side] = append(l.connections[side], c)
	return c, nil
}

// shard has the connections of some services, by side. A side that gets no copies has its reader as its writer.
type shard struct{ readers, writers [2]*connection }

func (n *namespace) newShard(ctx context.Context) (_ *shard, err error) {
	l, s := n.link, new(shard)
	for _, side := range sides() {
		s.readers[side], err = l.connect(ctx, side, n.id)
		s.writers[side] = s.readers[side]
		getsCopies := side == Here || !l.cfg.OneWay
		if err == nil && !l.readOnly && getsCopies {
			s.writers[side], err = l.connect(ctx, side, n.id)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, side := range sides() {
		if !l.readOnly && l.reportsTo(side) {
			l.wg.Go(func() { n.cover(ctx, s, side) })
		}
	}
	return s, nil
}
