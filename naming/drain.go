package naming

import (
	"fmt"
	"time"
)

// MetaStart is the metadata key whose value identifies one run of a process. A registration with a
// new value ends a drain. Lists for clients omit it.
const MetaStart = "rollcall.start"

// StartLength is the length in bytes up to which a value of [MetaStart] does not count for the limit of metadata.
const StartLength = 16

// withoutStart returns the instance without [MetaStart], so that a restart is no change for subscribers.
func (i *Registration) withoutStart() *Registration {
	if _, ok := i.Metadata.Lookup(MetaStart); !ok {
		return i
	}
	isStart := func(key string) bool { return key == MetaStart }
	return i.With(func(c *Registration) { c.Metadata = i.Metadata.Without(isStart) })
}

// MaxReason is the length limit of the reason of a drain, in bytes.
const MaxReason = 200

// CheckReason validates the reason of a drain.
func CheckReason(reason string) error {
	if len(reason) > MaxReason {
		return &InvalidError{Fault: FaultValue, Field: "reason", Text: fmt.Sprintf("reason has %d bytes: it must have at most %d", len(reason), MaxReason)}
	}
	return nil
}

// Drained describes why and for how long an instance is out of traffic. It is part of an [Override]
// whose Enabled is false, so a node that does not know drains leaves the instance out as well.
type Drained struct {
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until,omitzero"` // zero: no end time
	By     string    `json:"by,omitempty"`   // user@ip, or the ip alone without a login
	Reason string    `json:"reason,omitempty"`

	Stamp   Stamp    `json:"stamp,omitempty,string"` // Since by the clock of the cluster; see [Override.For]
	Starts  []string `json:"starts,omitempty"`       // the values of [MetaStart] at the time of the drain
	Enabled *bool    `json:"enabled,omitempty"`      // the value of the override after the drain
}

// Drain returns the drain of an override, which may be nil. It returns nil if there is none, or if
// a node that does not know drains has enabled the instance.
func (o *Override) Drain() *Drained {
	if o == nil || o.Enabled == nil || *o.Enabled {
		return nil
	}
	return o.Drained
}

// HasValues reports whether an override, which may be nil, sets weight, enabled or metadata.
func (o *Override) HasValues() bool {
	return o != nil && (o.Weight != nil || o.Enabled != nil || len(o.Metadata) > 0)
}
