package gray

import (
	"encoding/json"
	"slices"
	"sync"
)

// Live is a version that clients get. Its JSON is stored.
type Live struct {
	Number int64 `json:"number"` // 0: there is none
	Size   int64 `json:"size"`   // of its record
	Sum    Sum   `json:"md5"`
	Rule   Rule  `json:"rule,omitzero"`

	addresses *func() *addressSet // parses the rule once; nil unless the version was decoded. A pointer keeps Live comparable
}

func (l Live) parsedAddresses() *addressSet {
	if l.addresses == nil {
		return parseAddresses(l.Rule.Addresses)
	}
	return (*l.addresses)()
}

// Set has the live versions of a configuration by precedence, so the main content is the last. It is
// never modified.
type Set []Live

// UnmarshalJSON implements [json.Unmarshaler]. A decoded set parses its addresses once, at their first use.
func (s *Set) UnmarshalJSON(text []byte) error {
	err := json.Unmarshal(text, (*[]Live)(s))
	s.parseOnce()
	return err
}

func (s Set) parseOnce() {
	for n, l := range s {
		if list := l.Rule.Addresses; list != "" {
			s[n].addresses = new(sync.OnceValue(func() *addressSet { return parseAddresses(list) }))
		}
	}
}

// Selector returns a function that reports whether a client matches any of some rules.
func Selector(rules ...Rule) func(*Client) bool {
	s := make(Set, len(rules))
	for n, r := range rules {
		s[n].Rule = r
	}
	s.parseOnce()
	return func(c *Client) bool { return s.Index(c) >= 0 }
}

// Find returns the release with a name, or for an empty name the main content.
func (s Set) Find(name string) Live {
	return s.At(slices.IndexFunc(s, func(l Live) bool { return l.Rule.Name() == name }))
}

// Choose returns the version that a client gets.
func (s Set) Choose(c *Client) Live { return s.At(s.Index(c)) }

// Index returns the position of the version that a client gets, or -1. It is valid for every set with the same rules.
func (s Set) Index(c *Client) int { return slices.IndexFunc(s, c.matches) }

// SameRules reports whether two sets have equal rules at all positions.
func (s Set) SameRules(o Set) bool {
	return slices.EqualFunc(s, o, func(a, b Live) bool { return a.Rule == b.Rule })
}

// At returns the version at a position, or the zero version if there is none.
func (s Set) At(n int) Live {
	if n < 0 || n >= len(s) {
		return Live{}
	}
	return s[n]
}
