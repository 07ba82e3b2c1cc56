package registry

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"rollcall/consistency"
	"rollcall/naming"
)

// usage joins what both stores hold of each namespace.
type usage struct {
	ephemeral, persistent consistency.Store

	mu sync.Mutex
	// doubles has an entry for each namespace in use, with its services that are in both stores.
	doubles map[string]map[naming.ServiceKey]bool
}

func newUsage(router *consistency.Router) *usage {
	return &usage{ephemeral: router.Store(true), persistent: router.Store(false), doubles: make(map[string]map[naming.ServiceKey]bool)}
}

// changed is called after each change of a service.
func (u *usage) changed(k naming.ServiceKey) {
	u.mu.Lock()
	defer u.mu.Unlock()
	e, p := u.ephemeral.Stat(k), u.persistent.Stat(k)
	doubles, known := u.doubles[k.Namespace]
	switch {
	case !e.Exists && !p.Exists && u.sum(k.Namespace).Services == 0:
		delete(u.doubles, k.Namespace)
		return
	case !known:
		doubles = make(map[naming.ServiceKey]bool)
		u.doubles[strings.Clone(k.Namespace)] = doubles
	}
	if e.Exists && p.Exists {
		doubles[p.Key] = true
	} else {
		delete(doubles, k)
	}
}

func (u *usage) sum(namespace string) consistency.Usage {
	return u.ephemeral.Usage(namespace).Plus(u.persistent.Usage(namespace))
}

// of returns what a namespace holds, and the number of all namespaces in use.
func (u *usage) of(namespace string) (held consistency.Usage, namespaces int) {
	held = u.sum(namespace)
	u.mu.Lock()
	defer u.mu.Unlock()
	held.Services -= len(u.doubles[namespace])
	return held, len(u.doubles)
}

// namespaces returns those in use, sorted.
func (u *usage) namespaces() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Sorted(maps.Keys(u.doubles))
}
