package recipients

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/consistency"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
	"rollcall/server/internal/monitor/callers"
	"rollcall/server/internal/monitor/history"
)

// addressQuestion asks a node for the addresses of some clients.
type addressQuestion struct {
	Connections []string
	Services    []naming.ServiceKey // their publishers that have ended
	Versions    []history.Version   // a sample of their readers
}

func setOf[T comparable](values []T) map[T]bool {
	set := make(map[T]bool, len(values))
	for _, v := range values {
		set[v] = true
	}
	return set
}

// surveyQuestion asks a node for its readers and publishers at some addresses.
type surveyQuestion struct {
	Addresses []string
	Services  []naming.ServiceKey // whose removed instances are all wanted; see [Log.ended]
	Listening bool                // the present listeners take the place of the readers, and nothing has ended
}

// client is a connection, or a process that uses HTTP.
type client struct {
	Address        string
	App            string            `json:",omitempty"`
	HTTP           bool              `json:",omitempty"`
	Vanished       bool              `json:",omitempty"` // its connection has ended without deregistering
	Opened, Closed time.Duration     `json:",omitempty"` // how long ago; 0: unknown, or it is open
	Got            []history.Version `json:",omitempty"`
	Instances      []Instance        `json:",omitempty"`

	services map[naming.ServiceKey]bool // see index
}

// Instance names an instance of a service.
type Instance struct {
	Service naming.ServiceKey
	Key     naming.InstanceKey
}

func (m *Matcher) localAddresses(_ context.Context, q addressQuestion) (addresses []string, _ error) {
	if len(q.Connections) == 0 {
		m.history.Flush()
		return m.from.Log.addresses(q, setOf(q.Services)), nil
	}
	wanted := setOf(q.Connections)
	for s := range m.from.Connections.Sessions() {
		if wanted[s.ID] {
			addresses = append(addresses, naming.CanonicalHost(s.IP))
		}
	}
	return addresses, nil
}

// survey collects the clients of this node at some addresses.
type survey struct {
	store     consistency.Reader
	addresses map[string]bool
	clients   map[string]*client // by connection, by the ip:port of a heartbeat, or by idOf
}

func (m *Matcher) localSurvey(_ context.Context, q surveyQuestion) (out []*client, _ error) {
	s := survey{m.from.Router.Store(true), setOf(q.Addresses), make(map[string]*client)}
	for session := range m.from.Connections.Sessions() {
		s.addSession(session, 0)
	}
	s.addHeartbeats(m.from.Heartbeats.Publishers())
	if q.Listening {
		s.addListeners(m.from.Listeners)
	} else {
		s.addLog(m.from.Log, setOf(q.Services))
	}
	for _, c := range s.clients {
		if len(c.Got)+len(c.Instances) > 0 {
			out = append(out, c)
		}
	}
	return out, nil
}

// addSession adds a connection that was closed some time ago, or is open if that is 0.
func (s *survey) addSession(session callers.Session, closed time.Duration) {
	address := naming.CanonicalHost(session.IP)
	if !s.addresses[address] || session.App == copies.App {
		return
	}
	c := &client{Address: address, App: session.App, Opened: time.Since(session.Since), Closed: closed}
	for _, k := range session.Publishes() {
		for _, i := range s.store.Published(k, session.ID) {
			c.Instances = append(c.Instances, Instance{k, i.Key()})
		}
	}
	s.clients[session.ID] = c
}

// httpClient returns the client with an id, and adds it if it is new.
func (s *survey) httpClient(id, address string) *client {
	if s.clients[id] == nil {
		s.clients[id] = &client{Address: address, HTTP: true}
	}
	return s.clients[id]
}

// addHeartbeats adds those of some publishers that are at the addresses. If there is one, it visits all instances.
func (s *survey) addHeartbeats(publishers map[string]int) {
	maps.DeleteFunc(publishers, func(publisher string, _ int) bool {
		return !s.addresses[naming.CanonicalHost(publisher[:max(0, strings.LastIndexByte(publisher, ':'))])]
	})
	if len(publishers) == 0 {
		return
	}
	wanted := func(i *naming.Registration) bool { return s.addresses[naming.CanonicalHost(i.IP)] && !i.IsCopy() }
	for _, k := range s.store.Services("") {
		for _, d := range s.store.Matching(k, wanted) {
			if publishers[d.Publisher] > 0 {
				c := s.httpClient(d.Publisher, naming.CanonicalHost(d.Instance.IP))
				c.Instances = append(c.Instances, Instance{k, d.Key.Instance})
			}
		}
	}
}

func (s *survey) addListeners(listeners Listeners) {
	var c *client // of the listener that is visited
	listeners.Listened(func(l *gray.Client) bool {
		c = s.clients[l.ID]
		if address := naming.CanonicalHost(l.Address); l.ID == "" && s.addresses[address] {
			c = s.httpClient(idOf(l), address)
		}
		return c != nil
	}, func(k naming.ServiceKey, _ string) {
		if !quirks.WrittenByDubbo(k) {
			c.Got = append(c.Got, history.Version{Config: k})
		}
	})
}

func (s *survey) addLog(l *Log, services map[naming.ServiceKey]bool) {
	closed, removals := l.ended(services)
	for _, session := range closed {
		s.addSession(session.Session, max(time.Since(session.closed), 1))
	}
	for _, r := range removals {
		c := s.clients[r.Publisher]
		if address := naming.CanonicalHost(r.Instance.IP); sendsHeartbeats(r.Key) && s.addresses[address] {
			c = s.httpClient(r.Publisher, address)
		}
		if c != nil {
			c.Instances = append(c.Instances, Instance{r.Service, r.Instance})
			c.Vanished = r.vanished
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, r := range l.readers {
		c := s.clients[id]
		if r.http && s.addresses[r.address] {
			c = s.httpClient(id, r.address)
		}
		if c != nil {
			c.Got = slices.Collect(maps.Keys(r.notes))
		}
	}
}
