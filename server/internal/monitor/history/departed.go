package history

import (
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

// Departed returns the instances at some addresses that have left traffic, and may have returned since. An instance
// that was drained before it ended has no cluster. It reads the whole history.
func (t *Tracker) Departed(at func(ip string, port int) bool) map[naming.ServiceKey][]naming.InstanceKey {
	t.lockCurrent()
	defer t.mu.Unlock()
	found := make(map[naming.ServiceKey][]naming.InstanceKey)
	for k, s := range t.all {
		for _, d := range s.Departures {
			if at(d.Instance.IP, d.Instance.Port) {
				found[k] = append(found[k], d.Instance)
			}
		}
		for _, m := range s.Timeline.Marks {
			if m.Kind != markDrain {
				continue
			}
			if a, err := selection.ParseAddress(m.Value); err == nil && at(a.IP, a.Port) {
				found[k] = append(found[k], naming.InstanceKey{IP: a.IP, Port: a.Port})
			}
		}
	}
	return found
}
