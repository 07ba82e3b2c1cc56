package access

import (
	"cmp"
	"context"
	"crypto/subtle"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/access/provider"
)

// Values of Config.Anonymous.
const (
	AnonymousAuto  = "auto" // write until the first user is created, then none
	AnonymousNone  = "none"
	AnonymousRead  = "read"
	AnonymousWrite = "write"
)

// Config configures a Guard.
type Config struct {
	Observe       bool           // refuse nothing, only report it
	Anonymous     string         // what callers without a login may do with services
	AnonymousFrom []netip.Prefix // their addresses
	TokenTTL      time.Duration  // lifetime of the token of a login
	OperatorToken string         // of the operator of this machine, who may do everything
	Audit         *slog.Logger   // gets logins, refusals, and what operators do; nil: none
	// Notes adds a line to the replicated audit; nil: there is none.
	Notes func(consistency.Author, consistency.Note)
	// ObserveClients is Observe for the calls of clients only; see [Request.Client].
	ObserveClients bool
	// Providers vouch for callers that are no local users; nil: there are none.
	Providers *provider.Set
	// AwaitsRestore reports whether the persistent data is lost; nil: never. See [Guard.AwaitsRestore].
	AwaitsRestore func() bool
	// CaughtUp reports whether the node has had all persistent data once since its start; nil: always.
	CaughtUp func() bool
	// StateFile keeps whether there has ever been a user, apart from the persistent data; empty: none.
	StateFile string
	// FirstStart reports that the data directory is new, and replaces no lost one.
	FirstStart bool
}

// Credentials identify the caller of a request.
type Credentials struct {
	Token              string
	Username, Password string
	From               string // address of the sender, host:port
	Agent              string // program of the sender
	Relayed            bool   // the sender may be a proxy, or a browser with a page of another site
	Via                Via    // how From is known
	Proxied            bool   // the connection or the headers show a proxy, trusted or not
	Fallback           bool   // Username and Password apply if Token is not valid
}

// Bearer returns the token in the value of an Authorization header. The scheme may have any case (RFC 9110).
func Bearer(header string) (token string, ok bool) {
	scheme, token, ok := strings.Cut(header, " ")
	if !ok || !strings.EqualFold(scheme, "Bearer") {
		return "", false
	}
	return strings.TrimSpace(token), true
}

// maxLogins is the number of logins that a node remembers, so that they cost no cryptography.
const maxLogins = 100_000

// Guard identifies callers and decides about their rights. Users, roles and keys are persistent
// records, which all nodes have. Safe for concurrent use.
type Guard struct {
	*Accounts
	Contact
	cfg     Config
	sealer  Sealer
	log     *problem.Reporter
	changes atomic.Uint64 // of users, roles, secrets and keys

	bindings atomic.Pointer[bindingIndex]
	state    accessState

	newNames   *lru.Cache[consistency.RecordKey, identityNameRecord] // not stored yet; drops the oldest when full
	newNamesCh chan struct{}

	logins    *lru.Cache[string, *Caller] // by token
	passwords *passwords
	nameless  map[origin]*Caller // callers without a login
	owner     *Caller

	links        *lru.Cache[digest, time.Time] // unused ones, with their expiry times
	linkSessions *lru.Cache[digest, *Caller]

	report     report
	refusals   *Refusals
	auditLimit *rate.Limiter
	denied     *prometheus.CounterVec

	keyListeners []func()

	ring    atomic.Pointer[ring]
	dataKey atomic.Pointer[dataKey]
	ctx     context.Context // of logins at providers, which callers share; it ends with Run
	cancel  context.CancelFunc
}

// New returns a guard that is not started.
func New(cfg Config, router *consistency.Router, sealer Sealer, log *problem.Reporter,
	reg prometheus.Registerer,
) *Guard {
	log = log.With("component", "access")
	g := &Guard{
		Accounts: &Accounts{router: router, providers: cmp.Or(cfg.Providers, new(provider.Set))},
		cfg:      cfg, sealer: sealer, log: log, refusals: NewRefusals(log), auditLimit: newAuditLimit(),
		denied: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "rollcall_auth_refused_total",
			Help: "Requests that lacked valid credentials, a permission or a client certificate. " +
				"It includes those that were served because --auth only observes.",
		}, []string{"reason"}),
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	if reg != nil {
		reg.MustRegister(g.denied)
	}
	g.logins, _ = lru.New[string, *Caller](maxLogins) // fails only for a size of 0
	g.links, _ = lru.New[digest, time.Time](maxLinks)
	g.linkSessions, _ = lru.NewWithEvict(maxLinks, func(digest, *Caller) { g.changes.Add(1) })
	g.passwords = newPasswords()
	g.providers.Listen(func() { g.changes.Add(1) })
	g.newNames, _ = lru.New[consistency.RecordKey, identityNameRecord](maxLogins)
	g.newNamesCh = make(chan struct{}, 1)
	g.owner, g.nameless = g.operator(), make(map[origin]*Caller)
	for _, o := range []origin{
		{},
		{trusted: true},
		{local: true},
		{trusted: true, local: true},
		{why: errProxied},
		{why: errNotLocal},
		{why: errHost},
		{why: errDisputed},
	} {
		g.nameless[o] = g.anonymous(o)
	}
	g.state.load(cfg.StateFile)
	if cfg.FirstStart {
		g.state.open.Store(true)
		g.state.save()
	}
	log.Table.Watch(g.reportRotation)
	router.Listen(func(c consistency.ServiceChanged) {
		mayClose := c.Collection == collectionUsers || c.Collection == consistency.ClosedAccessRecord().Collection
		if mayClose && !g.state.closed.Load() { // one write in the node's life, before the first user is acknowledged
			g.saveAccessState(false)
		}
		switch c.Collection {
		case collectionUsers, collectionRoles, collectionSecrets, collectionKeys, collectionLogouts, collectionIdentityLogouts, collectionLoginGroups,
			consistency.ClosedAccessRecord().Collection:
			g.changes.Add(1)
		}
		if c.Collection == collectionKeys {
			for _, fn := range g.keyListeners {
				fn()
			}
		}
	})
	return g
}

// ListenKeys adds a function that runs after a change of [CollectionKeys], when the guard uses the new keys. Call
// it before the stores start. fn runs on the goroutine of the state machine, and must not block.
func (g *Guard) ListenKeys(fn func()) { g.keyListeners = append(g.keyListeners, fn) }

// Run maintains the keys, the cached logins, the secrets and the names of identities until ctx ends.
func (g *Guard) Run(ctx context.Context) {
	defer g.cancel()
	var wg sync.WaitGroup
	wg.Go(func() { g.maintainNames(ctx) })
	wg.Go(func() { g.maintainSecrets(ctx) })
	g.maintain(ctx)
	wg.Wait()
}

// identify returns the caller of a request. It blocks only to check a new password, or to fetch the keys of a provider.
// A caller with a wrong login has no rights, even where one without a login has some.
func (g *Guard) identify(ctx context.Context, c Credentials) *Caller {
	caller := g.callerOf(ctx, c)
	g.NoteUse(caller, c.From)
	return caller
}

func (g *Guard) callerOf(ctx context.Context, c Credentials) *Caller {
	var caller *Caller
	if c.Token != "" {
		caller = g.byToken(ctx, c.Token, c.From)
	}
	switch {
	case caller == g.owner && c.proxied(): // no proxy may stand for this machine
		return g.refused(errOperator)
	case caller != g.owner && c.Via == Unidentified:
		g.refusals.Add("trusted proxy without the required PROXY protocol", c.From)
		return g.refused(errUnidentified)
	case caller != nil && (!c.Fallback || c.Username == "" || caller.rights().why.Known):
		return caller
	case c.Username != "":
		return g.byPassword(ctx, c.Username, c.Password, c.From, false)
	}
	o := g.originOf(c)
	if g.AwaitsRestore() { // there may have been users
		if g.cfg.Anonymous == AnonymousAuto {
			return g.refused(errLost)
		}
		o.local = false
	}
	return g.nameless[o]
}

// AwaitsRestore reports whether users and roles are unknown, because the persistent data is lost. Nobody can
// log in then, no permission follows from the absence of users, and every refusal has [ReasonLost].
func (g *Guard) AwaitsRestore() bool { return g.cfg.AwaitsRestore != nil && g.cfg.AwaitsRestore() }

// Unsure returns a refusal while the users and roles of this node are lost or may be outdated, and otherwise nil.
// Nobody can log in then, and it replaces every other refusal, so that clients keep their caches and try again.
func (g *Guard) Unsure() *RefusedError {
	switch {
	case g.AwaitsRestore():
		return errLost
	case g.cfg.CaughtUp != nil && !g.cfg.CaughtUp():
		return errStale
	}
	return nil
}

// proxied reports whether a request has certainly passed a proxy.
func (c Credentials) proxied() bool { return c.Proxied || c.Via == Forwarded || c.Via == Disputed }

// originOf classifies a caller without credentials.
func (g *Guard) originOf(c Credentials) origin {
	sender, _ := netip.ParseAddrPort(c.From) // an invalid address is in no network
	address, direct := sender.Addr().Unmap(), c.Via == Direct && !c.Proxied
	listed, auto := g.trusts(address, direct), g.cfg.Anonymous == AnonymousAuto
	switch {
	case c.Via == Disputed:
		return origin{why: errDisputed}
	case listed && (!c.Relayed || !auto):
		return origin{trusted: true, local: direct && !c.Relayed && address.IsLoopback()}
	case listed && (direct || c.Via == Forwarded):
		return origin{why: errHost}
	case !direct && auto:
		return origin{why: errProxied}
	case !direct && g.trusts(address, true):
		return origin{why: errNotLocal}
	}
	// An operator who trusts no loopback address may have a proxy there.
	return origin{local: direct && !c.Relayed && address.IsLoopback() && g.trusts(netip.AddrFrom4([4]byte{127, 0, 0, 1}), true)}
}

// trusts reports whether Config.AnonymousFrom has an address. Its loopback networks mean this machine, so they
// apply only to direct callers, and never to a proxy or its clients.
func (g *Guard) trusts(address netip.Addr, direct bool) bool {
	return slices.ContainsFunc(g.cfg.AnonymousFrom, func(p netip.Prefix) bool {
		return p.Contains(address) && (direct || !p.Addr().IsLoopback())
	})
}

// isOperatorToken compares in constant time. An empty token never matches.
func (g *Guard) isOperatorToken(token string) bool {
	return g.cfg.OperatorToken != "" && subtle.ConstantTimeCompare([]byte(token), []byte(g.cfg.OperatorToken)) == 1
}

func (g *Guard) byToken(ctx context.Context, token, from string) *Caller {
	c, known := g.logins.Get(token)
	keyWithdrawn := known && c.basis.Key != "" && c.rights().why == errWithdrawn
	if !known || keyWithdrawn { // the issuer may publish the key again
		switch {
		case g.isOperatorToken(token):
			sender, _ := netip.ParseAddrPort(from)
			if !g.isOwn(from) && !g.trusts(sender.Addr().Unmap(), true) { // a copy of the data folder must not be a login
				return g.refused(errLogin)
			}
			return g.owner
		case strings.HasPrefix(token, linkSessionPrefix):
			c = g.byLinkSession(token)
		case strings.HasPrefix(token, secretPrefix):
			c = g.bySecret(token)
		case g.providers.Recognizes(token):
			c = g.byWorkloadToken(ctx, token)
		default:
			c = g.verify(ctx, token)
		}
		if c.Name != "" && c.link == nil { // others must not displace those; links have their own table
			g.logins.Add(token, c)
		}
	}
	switch {
	case !c.Expired():
		return c
	case g.providers.Recognizes(token):
		return g.refused(errWorkloadExpired)
	}
	return g.refused(errExpired)
}

// forgetLogins drops expired tokens and removed secrets from the cache. Clients renew their tokens, so
// it would otherwise fill up with those.
func (g *Guard) forgetLogins() {
	for _, token := range g.logins.Keys() {
		c, ok := g.logins.Peek(token)
		if !ok {
			continue
		}
		expiredToken := c.Expired() && !g.stranded(c)
		removedSecret := c.expires.IsZero() && !c.rights().why.Known
		if expiredToken || removedSecret {
			g.logins.Remove(token)
		}
	}
}

// byPassword asks a directory only about a name that no local user has. With fresh, it asks even if it knows the password.
func (g *Guard) byPassword(ctx context.Context, name, password, from string, fresh bool) *Caller {
	if why := g.Unsure(); why != nil { // the attempt must not count as a guess
		return g.refused(why)
	}
	if g.providers.Recognizes(password) { // the token has the name
		return g.byToken(ctx, password, from)
	}
	if strings.HasPrefix(password, secretPrefix) {
		if c := g.byToken(ctx, password, from); c.Name == name {
			return c
		}
		return g.refused(errLogin)
	}
	record := g.router.Record(userKey(name))
	if record.Version == 0 && g.providers.HasDirectory() {
		return g.byDirectory(ctx, name, password, from, fresh)
	}
	u := decode[userRecord](record)
	c, why := g.passwords.check(ctx, u, name, password, from, func() *Caller { return g.user(name, u.login()) })
	if why != nil {
		return g.refused(why)
	}
	return c
}

// ServesAnonymous reports whether callers without a login have rights only because there has never been a user, and
// there is no provider.
func (g *Guard) ServesAnonymous() bool {
	return g.cfg.Anonymous == AnonymousAuto && !g.closed()
}

// HasLogins reports whether anybody can log in.
func (g *Guard) HasLogins() bool { return !g.providers.Empty() || g.HasUsers() }

// MayCreateAdmin reports whether a caller may create the first administrator. Without credentials it must be local.
func (g *Guard) MayCreateAdmin(c *Caller) bool {
	return c.May(Admin, naming.ServiceKey{}) || c == g.nameless[origin{trusted: true, local: true}] && g.ServesAnonymous()
}
