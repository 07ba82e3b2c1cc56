package grpcapi

import (
	"cmp"
	"strings"

	"rollcall/internal/text/printable"
)

const (
	maxClosed   = 8192 // connections in one generation of closedApplications
	maxAppBytes = 100
)

// closedApplications has the applications of the connections that were closed last, by id. Their events outlive them.
type closedApplications struct{ newer, older map[string]string }

func (c *closedApplications) add(id, app string) {
	if c.newer == nil || len(c.newer) >= maxClosed {
		c.older, c.newer = c.newer, make(map[string]string)
	}
	c.newer[id] = strings.Clone(app)
}

// application returns the name that the client has reported, if any. SDKs send "unknown" for none.
func (c *conn) application() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.client.App == "unknown" {
		return ""
	}
	return printable.Clip(c.client.App, maxAppBytes)
}

// Applications returns the application names of some connections by id, also of recently closed ones. It leaves out
// unknown connections, and those without a name.
func (s *Server) Applications(ids []string) map[string]string {
	wanted := make(map[string]bool, len(ids))
	for _, id := range ids {
		wanted[id] = true
	}
	names := make(map[string]string)
	for _, c := range s.all() {
		if wanted[c.id] && c.application() != "" {
			names[c.id] = c.application()
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range ids {
		if app := cmp.Or(s.closed.newer[id], s.closed.older[id]); app != "" {
			names[id] = app
		}
	}
	return names
}
