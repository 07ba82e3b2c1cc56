package client

import (
	"slices"
	"sync"

	"rollcall/internal/wire"
)

// copyConnections has the latest connections over which a link has sent copies. The nodes keep those copies for a
// grace period, and cannot tell a link that has reconnected from a second link.
type copyConnections struct {
	mu  sync.Mutex
	ids []string // the oldest first
}

// add records a connection that sends copies.
func (c *copyConnections) add(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Contains(c.ids, id) {
		c.ids = append(c.ids[max(0, len(c.ids)-wire.LinkMaxReplaced):], id)
	}
}

// before returns the connections that were recorded before this one.
func (c *copyConnections) before(id string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.ids[:max(0, slices.Index(c.ids, id))])
}
