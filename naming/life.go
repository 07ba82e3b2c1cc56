package naming

import (
	"slices"
	"strconv"
	"time"
)

// Stamp is a time of the clock that the nodes of a cluster share; 0 stands for none. It has 48 bits of milliseconds
// since 1970 and 16 bits of their fraction, because a client can reach two nodes within a millisecond.
type Stamp uint64

const stampFractionBits = 16

// StampOf returns the stamp of a time.
func StampOf(t time.Time) Stamp {
	fraction := int64(t.Nanosecond()%1e6) << stampFractionBits / 1e6
	return Stamp(max(t.UnixMilli(), 0)<<stampFractionBits | fraction) //nolint:gosec // not negative
}

// Time returns the time of a stamp.
func (s Stamp) Time() time.Time {
	ms, fraction := int64(s>>stampFractionBits), int64(s&(1<<stampFractionBits-1)) //nolint:gosec // 48 and 16 bits
	return time.UnixMilli(ms).Add(time.Duration(fraction * 1e6 >> stampFractionBits))
}

// Add returns the stamp that is d later.
func (s Stamp) Add(d time.Duration) Stamp {
	ms, fraction := int64(d/time.Millisecond), int64(d%time.Millisecond)<<stampFractionBits/1e6
	return s + Stamp(ms<<stampFractionBits+fraction) //nolint:gosec // a negative sum wraps around to a subtraction
}

// Life tells the processes apart that have used the address of an ephemeral instance. It continues when a client
// reconnects or repeats its registration.
type Life struct {
	Born Stamp // the first registration
	Left Stamp // the last known deregistration before it
	// Restarted is the last registration of a process whose predecessor is known to have ended. Unlike Born, it does
	// not rise merely because a node lacks the history of the address.
	Restarted Stamp
}

// Began returns a stamp that rises with each new process. Born alone does not, if a deregistration has left an entry of
// a lost node in place.
func (l Life) Began() Stamp { return max(l.Born, l.Left, l.Restarted) }

// Process identifies the process of an ephemeral instance with this life. It is empty for a persistent instance.
func (l Life) Process(i *Registration) string {
	if !i.Ephemeral {
		return ""
	}
	return strconv.FormatUint(uint64(l.Began()), 36) + "/" + i.Metadata.Get(MetaStart)
}

// For returns the part of an override that applies to an instance: o itself, a part of it, or nil. Values end when the
// address is deregistered. A drain also ends when another process takes the address.
func (o *Override) For(i *Registration, life Life) *Override {
	if o == nil {
		return nil
	}
	d := o.Drain()
	valuesEnded := o.Stamp != 0 && o.Stamp < life.Left
	drainEnded := d != nil && d.endedFor(i, life)
	switch {
	case valuesEnded && (d == nil || drainEnded):
		return nil
	case valuesEnded:
		drain := *d
		drain.Enabled = nil
		return &Override{Enabled: o.Enabled, Drained: &drain, By: d.By, At: d.Since}
	case drainEnded:
		values := *o
		values.Enabled, values.Drained = d.Enabled, nil
		if !values.HasValues() {
			return nil
		}
		return &values
	}
	return o
}

// endedFor reports whether a drain was meant for an earlier process than that of an instance.
func (d *Drained) endedFor(i *Registration, life Life) bool {
	before := func(s Stamp) bool { return d.Stamp != 0 && d.Stamp < s }
	if before(life.Left) {
		return true
	}
	if start := i.Metadata.Get(MetaStart); start != "" && i.Ephemeral {
		return !slices.Contains(d.Starts, start)
	}
	// A closed connection does not prove a restart, so a drain with an end time outlasts it.
	return d.Until.IsZero() && before(life.Restarted)
}
