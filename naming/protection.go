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

// protects reports whether protection is active (semantics.md S3). It requires a threshold and at least
// one host.
func (s *Service) Protects(healthy, all int) bool {
	if s.Settings == nil || s.Settings.NoThreshold || all == 0 || s.Settings.Metadata[MetaProtection] == "off" {
		return false
	}
	return float64(healthy)/float64(all) <= max(s.Settings.ProtectThreshold, 0)
}
