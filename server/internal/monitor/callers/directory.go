package callers

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/protocol/copies"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/request/agent"
	"rollcall/server/internal/request/paging"
)

// Session is a client of a front end.
type Session struct {
	push.Client
	Transport     string
	CopiesFrom    string           // of a link: the addresses of its other registry
	Reporter      *copies.Reporter // nil: it is no link, or reports on another connection
	Since, Active time.Time
	Restored      time.Time                    // when it first subscribed or listened; zero: it has not, or has no connection
	Subscriber    *push.Subscriber             // nil: it cannot subscribe
	Publishes     func() []naming.ServiceKey   // nil: it cannot publish
	Listens       func() int                   // counts its configurations; nil: it cannot listen
	ListensTo     func(naming.ServiceKey) bool // nil: to nothing
}

func (s Session) published() []naming.ServiceKey {
	if s.Publishes == nil {
		return nil
	}
	return s.Publishes()
}

// application returns the name that the client has reported. Most SDKs report none by default, so with byService the
// client then has the name of what it registers.
func (s Session) application(byService bool) string {
	if name := agent.AppName(s.App); name != "" || !byService {
		return name
	}
	return mainService(s.published())
}

// mainService returns the shortest name, because Dubbo registers its application beside its interfaces.
func mainService(services []naming.ServiceKey) string {
	if len(services) == 0 {
		return ""
	}
	shorter := func(a, b naming.ServiceKey) int { return cmp.Or(len(a.Name)-len(b.Name), a.Compare(b)) }
	return slices.MinFunc(services, shorter).Name
}

// FrontEnd has clients.
type FrontEnd interface {
	// Sessions yields them in any order, and holds no lock meanwhile.
	Sessions() iter.Seq[Session]
}

// Heartbeats are the HTTP clients that this node owns; see presence.Tracker.
type Heartbeats interface {
	Publishers() map[string]int
	ServicesOf(publisher string) []naming.ServiceKey
	LastHeartbeat(svc naming.ServiceKey, publisher string) time.Time
}

// Directory lists the clients of all nodes. It is built after the front ends, unlike [Callers]. Safe for
// concurrent use.
type Directory struct {
	callers    *Callers
	router     *consistency.Router
	heartbeats Heartbeats
	frontEnds  []FrontEnd
	listed     paging.Recent[clientsFilter, *listing]

	askClients fanout.Question[clientsQuestion, api.List[api.Client]]
	askClient  fanout.Question[string, *api.ClientDetails]
	askAgents  fanout.Question[struct{}, map[string]int]
	askCalls   fanout.Question[callsQuestion, []calls]
	askMap     fanout.Question[string, mapAnswer]
}

// NewDirectory registers the questions about clients.
func NewDirectory(nodes *fanout.Nodes, c *Callers, router *consistency.Router, heartbeats Heartbeats, frontEnds ...FrontEnd) *Directory {
	d := &Directory{callers: c, router: router, heartbeats: heartbeats, frontEnds: frontEnds}
	d.askClients = fanout.Register(nodes, "clients", d.localClients)
	d.askClient = fanout.Register(nodes, "client", d.localClient)
	d.askAgents = fanout.Register(nodes, "agents", d.localAgents)
	d.askCalls = fanout.Register(nodes, "calls", d.localCalls)
	d.askMap = fanout.Register(nodes, "map", d.localMap)
	return d
}

func (d *Directory) sessions(yield func(Session) bool) {
	for _, f := range d.frontEnds {
		for s := range f.Sessions() {
			if !yield(s) {
				return
			}
		}
	}
}

// heartbeatSession returns the client that sends heartbeats for ip:port.
func (d *Directory) heartbeatSession(publisher string) Session {
	return Session{
		Client:    push.Client{ID: publisher, IP: publisher[:max(0, strings.LastIndexByte(publisher, ':'))]},
		Transport: api.TransportHTTP, Publishes: func() []naming.ServiceKey { return d.heartbeats.ServicesOf(publisher) },
	}
}

type clientsQuestion struct {
	Text, Node, Agent string
	After             []byte // a ClientKey
	Size              int
	IP                string
	ByService         bool // see [Session.application]
}

func (q clientsQuestion) selects(s Session) bool {
	otherIP := q.IP != "" && !naming.SameHost(q.IP, s.IP)
	otherAgent := q.Agent != "" && q.Agent != s.Agent
	if otherIP || otherAgent {
		return false
	}
	has := func(text string) bool { return strings.Contains(strings.ToLower(text), q.Text) }
	return q.Text == "" || has(s.ID) || has(s.IP) || has(s.Agent) || has(s.application(q.ByService))
}

// ClientKey is unique in the cluster, and gives the order of clients.
func ClientKey(c api.Caller) string { return c.IP + "\x00" + c.Client + "\x00" + c.Node }

// Clients returns up to size clients whose [ClientKey] follows after, and whether there are more. Each
// node sends only as many. Services give clients their names only if all are visible.
func (d *Directory) Clients(
	ctx context.Context, q api.ClientsQuery, after string, size int, visible naming.Visibility,
) (list api.List[api.Client], more bool) {
	question := clientsQuestion{
		strings.ToLower(q.Text), q.Node, q.Agent, []byte(after), size + 1, q.IP, visible.ShowsAll(),
	}
	answers, missing := d.askClients.AskAll(ctx, fanout.Timeout, question)
	list.Items, list.Missing = []api.Client{}, slices.DeleteFunc(missing, func(name string) bool { return q.Node != "" && name != q.Node })
	for _, a := range answers {
		list.Items, list.Total = append(list.Items, a.Value.Items...), list.Total+a.Value.Total
	}
	slices.SortFunc(list.Items, func(a, b api.Client) int { return strings.Compare(ClientKey(a.Caller), ClientKey(b.Caller)) })
	if more = len(list.Items) > size; more {
		list.Items = list.Items[:size]
	}
	return list, more
}

// clientsFilter has the parts of a question that select the clients of a node.
type clientsFilter struct {
	text, agent, ip string
	byService       bool
}

// listing has the clients of this node that pass a filter. It is immutable.
type listing struct {
	sessions   []*keyedSession // sorted
	publishers map[string]int  // see [Heartbeats]
}

type keyedSession struct {
	key string // see [ClientKey]
	Session
}

func (d *Directory) localClients(_ context.Context, q clientsQuestion) (list api.List[api.Client], _ error) {
	if q.Node != "" && q.Node != d.callers.node {
		return list, nil
	}
	filter := clientsFilter{q.Text, q.Agent, q.IP, q.ByService}
	all, found := d.listed.Get(filter, string(q.After))
	if !found {
		all = d.list(q)
		d.listed.Keep(filter, all, len(all.sessions))
	}
	list.Total = len(all.sessions)
	page, _ := paging.After(all.sessions, string(q.After), max(q.Size, 1), func(s *keyedSession) string { return s.key })
	for _, s := range page {
		c, _ := d.describe(s.Session)
		c.App = s.application(q.ByService)
		if c.Publications = all.publishers[s.ID]; s.Transport != api.TransportHTTP {
			c.Publications = len(s.published())
		}
		list.Items = append(list.Items, c)
	}
	return list, nil
}

func (d *Directory) list(q clientsQuestion) *listing {
	all := &listing{publishers: d.heartbeats.Publishers()}
	consider := func(s Session) {
		if !q.selects(s) {
			return
		}
		all.sessions = append(all.sessions, &keyedSession{ClientKey(CallerOf(d.callers.node, s.Client, s.Transport)), s})
	}
	for s := range d.sessions {
		consider(s)
	}
	for publisher := range all.publishers {
		consider(d.heartbeatSession(publisher))
	}
	slices.SortFunc(all.sessions, func(a, b *keyedSession) int { return strings.Compare(a.key, b.key) })
	return all
}

// describe returns a client without its publications, and its subscriptions.
func (d *Directory) describe(s Session) (c api.Client, subscriptions []push.Progress) {
	c = api.Client{Caller: CallerOf(d.callers.node, s.Client, s.Transport), Since: s.Since, LastActive: s.Active}
	if s.Subscriber != nil {
		subscriptions = s.Subscriber.Progress()
	}
	if s.Listens != nil {
		c.Listens, c.ConfigOnly = s.Listens(), s.Subscriber == nil
	}
	c.Subscriptions = len(subscriptions)
	for _, p := range subscriptions {
		c.BehindMs, c.LastAck = max(c.BehindMs, p.Behind.Milliseconds()), p.LastAck
		if !p.Current {
			c.Outdated++
		}
	}
	return c, subscriptions
}

// Client returns the client with an id, nil if no node that has answered knows it. visible selects its
// services.
func (d *Directory) Client(
	ctx context.Context, id string, visible naming.Visibility,
) (found *api.ClientDetails, missing []string) {
	answers, missing := d.askClient.AskAll(ctx, fanout.Timeout, id)
	for _, a := range answers { // two nodes have an HTTP client for a while after it has moved
		if a.Value != nil && (found == nil || a.Value.LastActive.After(found.LastActive)) {
			found = a.Value
		}
	}
	if found != nil && !visible.ShowsAll() {
		found.Publishes = slices.DeleteFunc(found.Publishes, func(p api.Publication) bool {
			return !visible.Shows(p.ServiceKey())
		})
		found.Subscribes = slices.DeleteFunc(found.Subscribes, func(s api.Subscriber) bool {
			return !visible.Shows(s.ServiceKey())
		})
	}
	if found != nil && found.App == "" {
		var services []naming.ServiceKey
		for _, p := range found.Publishes {
			services = append(services, p.ServiceKey())
		}
		found.App = mainService(services)
	}
	return found, missing
}

func (d *Directory) localClient(_ context.Context, id string) (found *api.ClientDetails, _ error) {
	for s := range d.sessions {
		if s.ID == id {
			return d.details(s), nil
		}
	}
	if c := d.details(d.heartbeatSession(id)); c.Publications > 0 {
		found = c
	}
	return found, nil
}

func (d *Directory) details(s Session) *api.ClientDetails {
	c, subscriptions := d.describe(s)
	out := &api.ClientDetails{Client: c, Publishes: []api.Publication{}, Subscribes: []api.Subscriber{}}
	for _, p := range subscriptions {
		out.Subscribes = append(out.Subscribes, SubscriberOf(d.callers.node, p))
	}
	for _, svc := range slices.SortedFunc(slices.Values(s.published()), naming.ServiceKey.Compare) {
		p := api.Publication{ServiceName: api.ServiceNameOf(svc), Addresses: []string{}}
		for _, i := range d.router.Store(true).Published(svc, s.ID) {
			p.Addresses = append(p.Addresses, i.Key().Address())
		}
		if at := d.heartbeats.LastHeartbeat(svc, s.ID); at.After(out.LastActive) {
			out.LastActive = at
		}
		out.Publishes = append(out.Publishes, p)
	}
	out.App = s.application(false)
	out.Publications = len(out.Publishes)
	return out
}
