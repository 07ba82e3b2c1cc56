package naming

import "encoding/json"

// settingsJSON is the stored form of [Settings]. The threshold is absent until an operator sets one.
// Every release stores a threshold that is set, so a node of an older one turns protection on too.
type settingsJSON struct {
	*plainSettings
	Threshold *float64 `json:"protectThreshold,omitempty"`
}

// plainSettings has the fields of [Settings] without its methods.
type plainSettings Settings

// MarshalJSON omits the threshold if there is none.
func (s Settings) MarshalJSON() ([]byte, error) {
	out := settingsJSON{plainSettings: (*plainSettings)(&s)}
	if !s.NoThreshold {
		out.Threshold = &s.ProtectThreshold
	}
	return json.Marshal(out)
}

// UnmarshalJSON sets NoThreshold if the threshold is absent.
func (s *Settings) UnmarshalJSON(b []byte) error {
	in := settingsJSON{plainSettings: (*plainSettings)(s)}
	if err := json.Unmarshal(b, &in); err != nil {
		return err
	}
	if s.NoThreshold = in.Threshold == nil; !s.NoThreshold {
		s.ProtectThreshold = *in.Threshold
	}
	return nil
}

// WithChecks returns the settings that apply to a service with these clusters. A check chooses among instances and
// never empties a list, so it implies the threshold 0 unless an operator has decided otherwise. s may be nil.
func (s *Settings) WithChecks(clusters map[string]*Cluster) *Settings {
	if s == nil || !s.NoThreshold || s.Unprotected {
		return s
	}
	for _, c := range clusters {
		// Persistent instances have this check without anybody's choice, and Nacos tools store it with any setting.
		isDefault := !c.Ephemeral && c.Checker.Type == CheckTCP
		if c.Checks(s.Kind != KindPersistent) && !isDefault {
			protected := *s
			protected.NoThreshold = false
			return &protected
		}
	}
	return s
}

// Fallback says which instances a list shows as healthy although they are not, because callers have too few others.
type Fallback struct {
	Protected bool // the failing ones
	Starting  bool // the starting ones
}

// Fallback returns that of the unfiltered list.
func (s *Service) Fallback() Fallback {
	if s.Settings == nil {
		return Fallback{}
	}
	info, listsStarting := Filter{}.view(s)
	return Fallback{Protected: info.ReachedProtection, Starting: listsStarting}
}

// Protects reports whether protection is active (semantics.md S3). It requires a threshold and at least
// one host.
func (s *Service) Protects(healthy, all int) bool {
	if s.Settings == nil || s.Settings.NoThreshold || all == 0 || s.Settings.Metadata[MetaProtection] == "off" {
		return false
	}
	return float64(healthy)/float64(all) <= max(s.Settings.ProtectThreshold, 0)
}
