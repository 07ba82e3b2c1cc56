package grpcapi

import (
	"iter"
	"net"
	"strconv"
	"time"

	"rollcall/api"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/monitor/callers"
)

// Clients returns the clients that may register and subscribe, in no particular order.
func (s *Server) Clients() []naming.Client {
	var out []naming.Client
	for _, c := range s.all() {
		c.mu.Lock()
		if c.naming && !c.closed {
			_, port, _ := net.SplitHostPort(c.from)
			number, _ := strconv.Atoi(port)
			out = append(out, naming.Client{
				ID: c.id, Ephemeral: true, Connection: true, Updated: c.lastActive(),
				App: c.client.App, Agent: c.client.Agent, IP: c.client.IP, Port: number,
			})
		}
		c.mu.Unlock()
	}
	return out
}

// lastActive returns the time of the last message from the client.
func (c *conn) lastActive() time.Time {
	return c.server.started.Add(time.Duration(c.active.Load()))
}

// Sessions yields the connections that are set up, also those for configurations.
func (s *Server) Sessions() iter.Seq[callers.Session] {
	return func(yield func(callers.Session) bool) {
		for _, c := range s.all() {
			c.mu.Lock()
			listed := c.registered && !c.closed
			session := c.sessionLocked()
			c.mu.Unlock()
			if listed && !yield(session) {
				return
			}
		}
	}
}

func (c *conn) sessionLocked() callers.Session {
	session := callers.Session{
		Client: c.client, Transport: api.TransportGRPC, Since: c.opened, Active: c.lastActive(),
		Subscriber: c.subscriber, Publishes: c.published, Listens: c.listens, Restored: c.restoredAt,
	}
	if c.configs != nil {
		session.ListensTo = c.configs.Watches
	}
	if c.client.App == copies.App {
		session.CopiesFrom, session.Reporter = c.copiesFromLocked(), c.reporterLocked()
	}
	return session
}

// maxCopiesFrom bounds the label of a link, which lists and problems show, in bytes.
const maxCopiesFrom = 200

// copiesFromLocked returns the label of a link with the addresses of its other registry.
func (c *conn) copiesFromLocked() string {
	from := c.setup.Labels[appLabelPrefix+copies.FromLabel]
	return printable.Clip(printable.Text(string(from)), maxCopiesFrom)
}

// published returns the services in which the connection has ephemeral instances.
func (c *conn) published() []naming.ServiceKey {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.publishedLocked()
}

func (c *conn) publishedLocked() []naming.ServiceKey {
	services := make([]naming.ServiceKey, 0, len(c.services))
	for key := range c.services {
		services = append(services, key.Value())
	}
	return services
}

// listens returns the number of configurations that the connection listens to.
func (c *conn) listens() int {
	c.mu.Lock()
	w := c.configs
	c.mu.Unlock()
	if w == nil {
		return 0
	}
	return w.LenWith(nil)
}
