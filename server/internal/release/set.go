package release

// Live is a version that clients get. Its JSON is stored.
type Live struct {
	Number int64 `json:"number"` // 0: there is none
	Size   int64 `json:"size"`   // of its record
	Sum    Sum   `json:"md5"`
	Rule   Rule  `json:"rule,omitzero"`
}

// Set has the live versions of a configuration by precedence, so the main content is the last. It is
// never modified.
type Set []Live

// Find returns the release with a name, or for an empty name the main content.
func (s Set) Find(name string) Live { return s.first(func(r Rule) bool { return r.Name() == name }) }

// Choose returns the version that a client gets.
func (s Set) Choose(c *Client) Live { return s.first(c.matches) }

func (s Set) first(fits func(Rule) bool) Live {
	for _, l := range s {
		if fits(l.Rule) {
			return l
		}
	}
	return Live{}
}
