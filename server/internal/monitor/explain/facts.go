package explain

import (
	"slices"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

// facts are all that is known about one address in one service.
type facts struct {
	*serviceFacts
	now              time.Time
	address, cluster string

	instance     *api.Instance     // nil: it is not in the service
	health       *api.Message      // of the instance
	stored       *naming.Override  // of an instance that is not in the service; nil: none
	publications []publication     // ephemeral ones
	events       []api.Event       // of the instance, newest first
	eventsSince  time.Time         // start of the stored period
	check        *api.CheckState   // nil: no node probes it
	views        map[string]string // by node: see viewOf; empty: not registered
	hint         *api.Message      // where to look if it was never registered
}

// serviceFacts are the facts that the instances of a service share.
type serviceFacts struct {
	service    naming.ServiceKey
	kind       naming.Kind
	switches   naming.Switches
	protection protection

	client      string           // that the question is about; may be empty
	subscribers []api.Subscriber // those of the client, if there is one
	pollers     []api.Poller     // of the client
	counted     *[2]int          // see deliveries
	missing     []string         // nodes that did not answer
}

// deliveries returns the numbers of the subscribers that are current, and of those that are denied pushes. It counts
// them once for all instances of a page.
func (f *serviceFacts) deliveries() (current, denied int) {
	if f.counted != nil {
		return f.counted[0], f.counted[1]
	}
	for _, s := range f.subscribers {
		switch {
		case s.Current:
			current++
		case s.Denied:
			denied++
		}
	}
	f.counted = &[2]int{current, denied}
	return current, denied
}

// protection describes the list that the client gets, or the unfiltered one.
type protection struct {
	active         bool
	healthy, total int
	threshold      *float64    // nil: none
	events         []api.Event // of protection and of changes of the threshold, newest first
}

// publication is the registration of the address by one client.
type publication struct {
	other  bool // its publisher is among the OtherPublishers of the instance
	usable bool // enabled, healthy and with a weight
	copied bool // by a link
}

// latest returns the first of the events that has one of the kinds, or a zero event.
func latest(events []api.Event, kinds ...api.EventKind) api.Event {
	if n := slices.IndexFunc(events, func(e api.Event) bool { return slices.Contains(kinds, e.Kind) }); n >= 0 {
		return events[n]
	}
	return api.Event{}
}

func removals() []api.EventKind {
	return slices.DeleteFunc(api.EventKinds(), func(k api.EventKind) bool { return !k.Removal() })
}
