package grpcapi

import (
	"slices"
	"time"

	"rollcall/server/internal/config/watch"
)

// openNoticeTime is how long before a connection its client may have got a notice that it has not yet acted on.
const openNoticeTime = time.Minute

// noteRestored records that the client has repeated the subscriptions or listeners of its previous connection.
func (c *conn) noteRestored() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.restoredAt.IsZero() {
		c.restoredAt = time.Now()
	}
}

// noteListened calls noteRestored if a listen request shows that the client has all its listeners. An SDK that has
// forgotten them still lists those with an open notice, so only an unchanged configuration is evidence.
func (c *call) noteListened(known []watch.Known) {
	c.mu.Lock()
	doubtful := c.restoredAt.IsZero() && c.sdkLocked().ForgetsListeners
	c.mu.Unlock()
	unchanged := func(k watch.Known) bool {
		history, err := c.store.History(k.Key)
		if err != nil {
			return false // an unreadable configuration is no evidence
		}
		return len(history) == 0 || c.opened.Sub(time.UnixMilli(history[0].ModifiedMs)) > openNoticeTime
	}
	if !doubtful || slices.ContainsFunc(known, unchanged) {
		c.noteRestored()
	}
}
