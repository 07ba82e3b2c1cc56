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

// addStored gives the subjects that are not registered their overrides. A subject without a cluster or a port matches
// all, and gets the first by key.
func (x *Explainer) addStored(all subjects) {
	absent := make(map[naming.ServiceKey]map[string]*subject) // by instanceKey
	for _, s := range all {
		if s.instance != nil {
			continue
		}
		if absent[s.service] == nil {
			absent[s.service] = make(map[string]*subject)
		}
		absent[s.service][instanceKey(s.cluster, s.address)] = s
	}
	for svc, byKey := range absent {
		first := make(map[*subject]string)
		for k, o := range x.from.Registry.LocalOverrides(svc) {
			address, host := selection.Address{IP: k.IP, Port: k.Port}, selection.Address{IP: k.IP, Port: selection.AnyPort}
			key := instanceKey(k.Cluster, address)
			for _, asked := range []string{key, instanceKey("", address), instanceKey(k.Cluster, host), instanceKey("", host)} {
				if s := byKey[asked]; s != nil && (s.stored == nil || key < first[s]) {
					s.stored, first[s] = o, key
				}
			}
		}
	}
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
