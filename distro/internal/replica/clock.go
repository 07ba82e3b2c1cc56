package replica

import (
	"time"

	"rollcall/naming"
)

// clock is the clock that the nodes share: this node's monotonic clock plus an offset. The offset follows the node
// that is furthest ahead, and never falls, because the two sides of a partition must keep the same time.
type clock struct {
	last  naming.Stamp  // the latest one that it has made or was told
	ahead time.Duration // the offset; may be negative
	// guessed is set while the offset is only that of the last run. Such a clock must not move those of running nodes.
	guessed bool
}

// read returns the present time.
func (c *clock) read(now time.Time) naming.Stamp {
	return max(c.last, naming.StampOf(now.Add(c.ahead)))
}

// next returns a stamp that is later than all that this node knows.
func (c *clock) next(now time.Time) naming.Stamp {
	c.last, c.guessed = max(c.last+1, c.read(now)), false
	return c.last
}

// observe takes a stamp of another node.
func (c *clock) observe(now time.Time, s naming.Stamp) {
	if s > c.last {
		c.last, c.ahead = s, max(c.ahead, s.Time().Sub(now))
	}
}

// follow takes the clock of a peer. A guess gives way to a running clock, even to one that is behind, unless the
// delay of the message can explain that.
func (c *clock) follow(now time.Time, peer naming.Stamp, guessed bool, longestDelay time.Duration) {
	switch {
	case c.guessed && guessed:
		c.ahead = max(c.ahead, peer.Time().Sub(now))
	case c.guessed && c.read(now) > peer.Add(longestDelay):
		c.last, c.guessed = max(c.last, peer), false
		c.ahead = c.last.Time().Sub(now)
	case !guessed:
		c.guessed = false
		c.observe(now, peer)
	}
}

// age returns the time since a stamp.
func (c *Core) age(s naming.Stamp) time.Duration { return c.clock.read(c.now).Time().Sub(s.Time()) }

// Stamp returns the stamp of a request that arrived some time ago.
func (c *Core) Stamp(now time.Time, ago time.Duration) naming.Stamp {
	return c.clock.next(now).Add(-ago)
}

// Ahead returns how far the clock that the nodes share is ahead of this node's own.
func (c *Core) Ahead() time.Duration { return c.clock.ahead }
