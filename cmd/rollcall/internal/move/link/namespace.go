package link

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	"rollcall/internal/problem"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/protocol/nacos"
	"rollcall/naming"
)

// namespace links the services of one namespace.
type namespace struct {
	link *link
	id   string
	task Task // nil: none

	// Used by readNames only.
	catalogs [2]*nacos.Client
	names    [2][]string
	load     map[*shard]int // number of services
	unnamed  bool           // some service is kept though no side lists its name

	mu       sync.Mutex
	services map[naming.ServiceKey]*service
	invalid  []fault // services that cannot be linked
	read     bool    // the names of both sides are known
	err      error   // of the last reading
}

// readNames reads the names of both sides, and adds and drops services.
func (n *namespace) readNames(ctx context.Context) error {
	err := n.updateServices(ctx)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.read, n.err = n.read || err == nil, err
	return err
}

func (n *namespace) updateServices(ctx context.Context) error {
	var names [2][]string
	for _, side := range sides() {
		list, err := n.catalogs[side].ServiceNames(ctx, n.id)
		if err != nil {
			return &sideError{side, fmt.Errorf("list the services of the namespace %s: %w", n.id, err)}
		}
		names[side] = list
	}
	if !n.unnamed && slices.Equal(names[Here], n.names[Here]) && slices.Equal(names[There], n.names[There]) {
		return nil
	}
	named, invalid := n.selected(slices.Concat(names[Here], names[There]))
	n.unnamed = false
	for _, s := range n.all() {
		if !named[s.key] {
			n.drop(s)
		}
		delete(named, s.key)
	}
	for _, key := range slices.SortedFunc(maps.Keys(named), naming.ServiceKey.Compare) {
		if err := n.add(ctx, key); err != nil {
			return err
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names, n.invalid = names, invalid
	return nil
}

// checkVisible fails if the namespace seems empty and the link may not read it: Rollcall omits such services from
// its list, and refuses nothing. With patterns, the permission may rightly be narrower than the namespace.
func (n *namespace) checkVisible(ctx context.Context) error {
	if len(n.all())+len(n.link.cfg.Services) > 0 {
		return nil
	}
	for _, side := range sides() {
		_, err := n.link.readers[side].hooks.Get(ctx, "/v1/ns/instance/list", url.Values{"namespaceId": {n.id}, "serviceName": {copies.App}})
		if denied(err) {
			return &sideError{side, fmt.Errorf("read the namespace %s: %w", n.id, err)}
		}
	}
	return nil
}

// selected returns the services that match the patterns, and a fault for each of them that has an invalid name.
func (n *namespace) selected(names []string) (keys map[naming.ServiceKey]bool, invalid []fault) {
	keys = make(map[naming.ServiceKey]bool, len(names))
	for _, grouped := range names {
		key := naming.ServiceKey{Namespace: n.id, Group: naming.DefaultGroup, Name: grouped}
		if group, name, ok := naming.SplitGrouped(grouped); ok {
			key.Group, key.Name = group, name
		}
		matches := func(pattern string) bool {
			if strings.Contains(pattern, naming.Separator) {
				return naming.Matches(pattern, key.Grouped())
			}
			return naming.Matches(pattern, key.Name)
		}
		if patterns := n.link.cfg.Services; len(patterns) > 0 && !slices.ContainsFunc(patterns, matches) {
			continue
		}
		if err := naming.CheckKey(key); err != nil {
			about := problem.Subject{Name: grouped, Key: naming.ServiceKey{Namespace: n.id}}
			invalid = append(invalid, invalidName(about, n.link.nameOf(key), err))
			continue
		}
		keys[key] = true
	}
	return keys, invalid
}

func (n *namespace) all() []*service {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Collect(maps.Values(n.services))
}

func (n *namespace) add(ctx context.Context, key naming.ServiceKey) error {
	s := &service{link: n.link, key: key, task: n.task}
	for shard, load := range n.load {
		if load < copies.MaxServices {
			s.shard = shard
		}
	}
	if s.shard == nil {
		shard, err := n.newShard(ctx)
		if err != nil {
			return err
		}
		s.shard = shard
	}
	n.load[s.shard]++
	s.ctx, s.end = context.WithCancel(ctx)
	for _, side := range sides() {
		s.sides[side].refused = make(map[naming.InstanceKey]refusal)
	}
	n.mu.Lock()
	n.services[key] = s
	n.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.startLocked(Here)
	s.startLocked(There)
	return nil
}

// drop removes a service whose name no side lists, unless it is still in use.
func (n *namespace) drop(s *service) {
	closed := s.closeIfUnused()
	if !closed {
		n.unnamed = true
		return
	}
	n.load[s.shard]--
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.services, s.key)
}
