package provider

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"
)

// Basis identifies the issuer and the key on which a login relies. The zero value is never withdrawn.
type Basis struct {
	Issuer string `json:"issuer"` // a hash, so that it fits into a cookie
	// Key is the thumbprint of the key that has signed a workload's JWT. A person's login has none: a node gets the
	// ID token from the issuer itself, so a leaked key cannot forge it.
	Key string `json:"key,omitempty"`
}

// BasisOf returns the basis of a person's login. It is zero for a directory.
func (s *Set) BasisOf(provider string) Basis {
	for _, i := range s.issuers {
		if i.Name == provider {
			return i.basis("")
		}
	}
	return Basis{}
}

func (i *issuer) basis(key string) Basis {
	return Basis{fmt.Sprintf("%.12x", sha256.Sum256([]byte(i.Issuer))), key}
}

// Withdrawn reports whether a basis has ended since some node accepted it. A key that this node lacks may be new. It is
// withdrawn only if this node has had it, or has fetched the keys after the acceptance.
func (s *Set) Withdrawn(provider string, b Basis, accepted time.Time) bool {
	switch {
	case b.Issuer == "":
		return false
	case b.Issuer != s.BasisOf(provider).Issuer:
		return true
	}
	keys := s.issuer(provider).keys.Load()
	if b.Key == "" || slices.Contains(keys.published, b.Key) {
		return false
	}
	return slices.Contains(keys.known, b.Key) || keys.fetched.After(accepted.Add(ClockSkew))
}

// Listen adds a function that runs when a result of [Set.Withdrawn] may have changed. Call it before [Set.Run].
func (s *Set) Listen(fn func()) {
	for _, i := range s.issuers {
		i.listeners = append(i.listeners, fn)
	}
}

// maxWithdrawn is the number of withdrawn keys that a node remembers for an issuer.
const maxWithdrawn = 100

// keyState has the present and the previous keys of an issuer. It is immutable.
type keyState struct {
	keySet
	published []string  // the thumbprints of keySet
	known     []string  // those of the withdrawn keys, oldest first, and then the published ones
	fetched   time.Time // when the last successful fetch began; zero: none since the node has started
}

func newKeyState(keys keySet, known []string, fetched time.Time) *keyState {
	s := &keyState{keySet: keys, fetched: fetched}
	for _, k := range keys {
		s.published = append(s.published, thumbprint(k))
	}
	withdrawn := slices.DeleteFunc(slices.Clone(known), func(k string) bool { return slices.Contains(s.published, k) })
	s.known = slices.Concat(withdrawn[max(0, len(withdrawn)-maxWithdrawn):], s.published)
	return s
}
