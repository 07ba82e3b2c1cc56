package explain

import (
	"cmp"
	"fmt"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// storedAt returns the override of a subject, or nil. A subject without a cluster or a port matches all;
// the first by key is returned.
func (g *gathering) storedAt(s *subject) (found *naming.Override) {
	var first string
	for k, o := range g.overrides {
		if s.address.Port != k.Port && s.address.Port != selection.AnyPort || s.cluster != "" && s.cluster != k.Cluster {
			continue
		}
		if !o.HasValues() || !naming.SameHost(k.IP, s.address.IP) {
			continue
		}
		if key := instanceKey(k.Cluster, selection.Address{IP: k.IP, Port: k.Port}); found == nil || key < first {
			found, first = o, key
		}
	}
	return found
}

// storedOverride describes the drain or the override of an instance that is not registered.
func storedOverride(f *facts) outcome {
	o := f.stored
	if o == nil {
		return skipped()
	}
	if d := o.Drain(); d != nil {
		text := message.New("enabled.stored-drain", "detail", d.Reason, "until", d.Until, "actor", message.Actor(d.By))
		return note(string(api.EventDrained), text)
	}
	var reason string
	var values []string
	if o.Weight != nil {
		if values = append(values, fmt.Sprintf("weight=%g", *o.Weight)); *o.Weight == 0 {
			reason = api.ReasonNoWeight
		}
	}
	if o.Enabled != nil {
		if values = append(values, fmt.Sprintf("enabled=%t", *o.Enabled)); !*o.Enabled {
			reason = api.ReasonDisabled
		}
	}
	if len(o.Metadata) > 0 {
		values = append(values, "metadata")
	}
	until := *cmp.Or(o.Until, new(time.Time))
	return note(reason, message.New("enabled.stored-override", "values", values, "until", until, "actor", message.Actor(o.By)))
}
