package explain

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/nearest"
	"rollcall/internal/text/selection"
	"rollcall/naming"
)

const (
	// recently is how long a service alone shows its removed instances.
	recently = time.Hour
	// maxEvents bounds the events that one request reads.
	maxEvents = 20 * api.MaxPageSize
)

// subject is an instance to explain.
type subject struct {
	service  naming.ServiceKey
	cluster  string
	address  selection.Address
	instance *api.Instance    // nil: it is not registered
	events   []api.Event      // newest first
	stored   *naming.Override // see facts
	hint     *api.Message     // see facts
}

// subjects are keyed by the order of the answer.
type subjects map[string]*subject

// instanceKey is the same for all spellings of an address.
func instanceKey(cluster string, a selection.Address) string {
	return fmt.Sprintf("%s %05d %s", naming.CanonicalHost(a.IP), a.Port, cluster)
}

func (s *subject) key() string {
	return strings.Join([]string{s.service.Namespace, s.service.Group, s.service.Name, instanceKey(s.cluster, s.address)}, "\x00")
}

// removed returns the subjects that are not registered, keyed so that the latest removal is first.
func (all subjects) removed() subjects {
	out := make(subjects)
	for key, s := range all {
		if s.instance == nil {
			out[fmt.Sprintf("%019d%s", math.MaxInt64-s.events[0].Time.UnixNano(), key)] = s
		}
	}
	return out
}

func addressOf(i *api.Instance) selection.Address {
	return selection.Address{IP: naming.WithoutBrackets(i.IP), Port: i.Port}
}

// servicesAt returns the visible services with an instance at an address, within the parts of a key that are set.
func (x *Explainer) servicesAt(q Question, within naming.ServiceKey) (keys []naming.ServiceKey) {
	for _, d := range x.from.Registry.InstancesOfHost(within.Namespace, q.Address.IP, max(q.Address.Port, 0), q.Visible) {
		if within.Group == "" || within.Group == d.Service.Group {
			keys = append(keys, d.Service)
		}
	}
	return slices.Compact(keys)
}

// present returns the registered instances to explain, and the number of all that the question covers.
func (x *Explainer) present(q Question) (out subjects, total int) {
	services := []naming.ServiceKey{q.Service}
	if q.Service.Name == "" {
		services = x.servicesAt(q, q.Service)
	}
	var filter selection.Filter
	if q.Address != nil {
		filter.Addresses = []selection.Address{*q.Address}
	}
	out = make(subjects)
	for _, svc := range services {
		found, _ := x.from.Instances.Select(svc, filter)
		for n := range found {
			i := &found[n]
			if q.Cluster != "" && q.Cluster != i.Cluster {
				continue
			}
			if total++; q.Address != nil || !i.InTraffic || !i.Health.Healthy {
				s := &subject{service: svc, cluster: i.Cluster, address: addressOf(i), instance: i}
				out[s.key()] = s
			}
		}
	}
	return out, total
}

// history returns the events that can explain the subjects of a question, newest first. Next is set if
// there are more.
func (x *Explainer) history(ctx context.Context, q Question) (api.Events, error) {
	query := api.EventQuery{ServiceName: api.ServiceNameOf(q.Service)}
	kinds := append(removals(), api.EventUnhealthy, api.EventDrained, api.EventChanged)
	if q.Address != nil {
		query.Address, kinds = q.Address.String(), append(kinds, api.EventRegistered, api.EventHealthy, api.EventUndrained, api.EventOverrideEnded)
	}
	if q.Removed {
		kinds = removals()
	}
	if q.Removed || q.Address == nil {
		query.Since = time.Now().Add(-recently)
	}
	query.Kind = kindList(kinds...)
	visible := q.Visible
	if q.Service.Name != "" { // the caller may read it
		visible = naming.AllVisible()
	}
	return x.from.Events.Newest(ctx, query, visible, maxEvents)
}

func kindList(kinds ...api.EventKind) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(kinds), "[]"), " ", ",")
}

// addHistory gives the subjects their events, and adds those instances that only events know.
func (x *Explainer) addHistory(q Question, all subjects, history []api.Event) {
	registered := make(map[string]bool) // the instances of a service alone, also those that need no attention
	if q.Address == nil {
		service, _ := x.from.Registry.Service(q.Service)
		for _, i := range service.Instances {
			registered[instanceKey(i.Cluster, selection.Address{IP: i.IP, Port: i.Port})] = true
		}
	}
	for _, e := range history {
		address, ok := eventAddress(e.Address)
		if !ok || q.Cluster != "" && q.Cluster != e.Cluster {
			continue
		}
		s := &subject{service: naming.ServiceKey{Namespace: e.Namespace, Group: e.Group, Name: e.Service}, cluster: e.Cluster, address: address}
		key := s.key()
		switch known := all[key]; {
		case known != nil:
			s = known
		case registered[instanceKey(s.cluster, address)]:
			continue
		}
		s.events, all[key] = append(s.events, e), s
	}
}

// eventAddress reads the address of an event, in which an IPv6 address has no brackets.
func eventAddress(text string) (selection.Address, bool) {
	colon := strings.LastIndexByte(text, ':')
	port, err := naming.ParsePort(text[colon+1:])
	return selection.Address{IP: naming.WithoutBrackets(text[:max(colon, 0)]), Port: port}, colon > 0 && err == nil
}

// addUnknown handles a question without subjects. It adds one for an address that a known service never had.
func (x *Explainer) addUnknown(q Question, all subjects, history api.Events) error {
	if q.Service.Name == "" {
		e := &api.Error{
			Code: api.CodeNotFound, Text: "no service has or had an instance at " + q.Address.String(),
			Hint: "check the address, or name the service; removed instances are known as long as their events are stored",
		}
		if len(history.Missing) > 0 {
			e.Hint += "; no answer from " + strings.Join(history.Missing, ", ")
		}
		return e
	}
	others, exists := x.from.Instances.Select(q.Service, selection.Filter{})
	switch {
	case !exists && len(history.Items) == 0:
		return ErrNoService
	case q.Address == nil:
		return nil
	}
	s := &subject{service: q.Service, cluster: q.Cluster, address: *q.Address, hint: nearestHint(*q.Address, others)}
	if elsewhere := slices.DeleteFunc(x.servicesAt(q, naming.ServiceKey{}), func(k naming.ServiceKey) bool { return k == q.Service }); len(elsewhere) > 0 {
		k := elsewhere[max(slices.IndexFunc(elsewhere, func(k naming.ServiceKey) bool { return k.Name == q.Service.Name }), 0)]
		s.hint = message.New("hint.other-service", "service", k.Name, "group", k.Group, "namespace", k.Namespace)
	}
	all[s.key()] = s
	return nil
}

// nearestHint refers to the instance of a service that an unknown address probably means.
func nearestHint(a selection.Address, all []api.Instance) *api.Message {
	if len(all) == 0 {
		return message.New("hint.no-instances")
	}
	var addresses []string
	for _, i := range all {
		if a.Matches(i.IP, i.Port) {
			return message.New("hint.filtered", "address", i.Address, "state", i.State, "cluster", i.Cluster)
		}
		addresses = append(addresses, i.Address)
	}
	return message.New("hint.nearest", "address", nearest.Name(a.String(), addresses))
}
