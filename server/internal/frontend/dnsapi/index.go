package dnsapi

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/google/btree"

	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// entry is one name of a service. Without a service it precedes all entries of its path.
type entry struct {
	path    string
	hyphens int // that stand for underscores
	service *naming.ServiceKey
}

func (e entry) before(o entry) bool {
	switch {
	case e.path != o.path:
		return e.path < o.path
	case e.service == nil || o.service == nil:
		return o.service != nil
	case e.hyphens != o.hyphens:
		return e.hyphens < o.hyphens
	}
	return e.service.Compare(*o.service) < 0
}

// index has the names of the services in the served namespaces.
type index struct {
	registry   Registry
	namespaces []string

	mu       sync.RWMutex
	names    *btree.BTreeG[entry]
	services map[naming.ServiceKey]struct{}
	empty    map[naming.ServiceKey]struct{} // of services; they expire without a notice
	shared   map[string]struct{}            // paths of several services
	used     map[string]bool                // namespaces that have had a service
}

func newIndex(registry Registry, namespaces []string) *index {
	const degree = 16
	return &index{
		registry: registry, namespaces: namespaces, names: btree.NewG(degree, entry.before),
		services: make(map[naming.ServiceKey]struct{}), empty: make(map[naming.ServiceKey]struct{}),
		shared: make(map[string]struct{}), used: make(map[string]bool),
	}
}

// update adds or removes the names of a service, as the registry has it now.
func (x *index) update(k naming.ServiceKey) {
	if !slices.Contains(x.namespaces, k.Namespace) {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	listed := x.registry.Populated(k) // with the lock, so that the last caller stores the newest state
	compactmap.Delete(&x.empty, k)
	if !listed {
		if _, listed = x.registry.Service(k); listed {
			x.empty[k] = struct{}{}
		}
	}
	switch _, indexed := x.services[k]; {
	case listed && !indexed:
		own := naming.ServiceKey{Namespace: strings.Clone(k.Namespace), Group: strings.Clone(k.Group), Name: strings.Clone(k.Name)}
		x.services[own], x.used[own.Namespace] = struct{}{}, true
		for _, path := range pathsOf(k, x.namespaces) {
			x.names.ReplaceOrInsert(entry{path.text, path.hyphens, &own})
			x.updateSharedLocked(path.text)
		}
	case indexed && !listed:
		compactmap.Delete(&x.services, k)
		for _, path := range pathsOf(k, x.namespaces) {
			x.names.Delete(entry{path.text, path.hyphens, new(k)})
			x.updateSharedLocked(path.text)
		}
	}
}

func (x *index) updateSharedLocked(path string) {
	if services, _ := x.findLocked(path); len(services) > 1 {
		x.shared[path] = struct{}{}
	} else {
		delete(x.shared, path)
	}
}

// expire removes the empty services that the registry has dropped.
func (x *index) expire() {
	x.mu.RLock()
	keys := slices.Collect(maps.Keys(x.empty))
	x.mu.RUnlock()
	for _, k := range keys {
		x.update(k)
	}
}

// find returns the services whose spelling is closest to a path, and whether any has this path or one below it.
func (x *index) find(path string) (services []naming.ServiceKey, exists bool) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.findLocked(path)
}

func (x *index) findLocked(path string) (services []naming.ServiceKey, exists bool) {
	hyphens := 0
	x.names.AscendGreaterOrEqual(entry{path: path}, func(e entry) bool {
		exists = exists || strings.HasPrefix(e.path, path)
		if e.path != path || services != nil && e.hyphens > hyphens {
			return false
		}
		services, hyphens = append(services, *e.service), e.hyphens
		return true
	})
	return services, exists
}
