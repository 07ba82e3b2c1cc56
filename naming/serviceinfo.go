package naming

import (
	"slices"
	"sync"
	"sync/atomic"
	"weak"
)

// ServiceInfo is the list of a service's instances for one [Filter]. It is immutable, and all
// subscribers and queries share it until the content changes.
type ServiceInfo struct {
	Key               ServiceKey
	Clusters          string // of the filter, unchanged
	Hosts             []*Registration
	ReachedProtection bool
	CacheMs           int64 // time for which a client may cache the list, in milliseconds
	// LastRefTimeMs is the time by which clients order lists, in milliseconds since 1970. A later
	// state of the service has a later time.
	LastRefTimeMs int64
	// ChangedMs is the time of the first list with this content. Lists with the same one differ only
	// in LastRefTimeMs.
	ChangedMs int64

	mu        sync.Mutex // held while an encoding is added
	encodings atomic.Pointer[weak.Pointer[encoded]]
}

// encoded is an immutable element of the list of a [ServiceInfo]'s encodings.
type encoded struct {
	key   any
	bytes []byte
	next  *encoded
}

// Encoded returns an encoding of a list, and calls encode unless it has one for the key. As with the keys
// of a context, a package defines a key type of its own and has few keys. Concurrent callers wait for
// encode, so it must not ask for an encoding of the same list. The bytes are shared: do not change them.
//
// An encoding is larger than the instances themselves, so it lasts only until a garbage collection during which nobody
// has asked for it.
func Encoded[K comparable](s *ServiceInfo, key K, encode func(*ServiceInfo) []byte) []byte {
	if e := findEncoded(s.newestEncoding(), key); e != nil {
		return e.bytes
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	newest := s.newestEncoding()
	e := findEncoded(newest, key)
	if e == nil {
		e = &encoded{key, encode(s), newest}
		s.encodings.Store(new(weak.Make(e)))
	}
	return e.bytes
}

func (s *ServiceInfo) newestEncoding() *encoded {
	if newest := s.encodings.Load(); newest != nil {
		return newest.Value()
	}
	return nil
}

func findEncoded[K comparable](newest *encoded, key K) *encoded {
	for e := newest; e != nil; e = e.next {
		if k, ok := e.key.(K); ok && k == key {
			return e
		}
	}
	return nil
}

// At returns the list with a later time.
func (s *ServiceInfo) At(ms int64) *ServiceInfo {
	return &ServiceInfo{
		Key: s.Key, Clusters: s.Clusters, Hosts: s.Hosts, ReachedProtection: s.ReachedProtection, CacheMs: s.CacheMs,
		LastRefTimeMs: ms, ChangedMs: s.ChangedMs,
	}
}

// SameContent reports whether two lists are equal except for their time.
func (s *ServiceInfo) SameContent(o *ServiceInfo) bool {
	return s.Key == o.Key && s.Clusters == o.Clusters && s.ReachedProtection == o.ReachedProtection &&
		s.CacheMs == o.CacheMs && slices.EqualFunc(s.Hosts, o.Hosts, (*Registration).Equal)
}
