package appconfig

import "rollcall/server/internal/config/gray"

// exemption has the values of a stored version that an older release has accepted, and that can exceed a
// limit of today. Its content can, because each byte that was not UTF-8 is stored as three.
type exemption struct{ checksum, app, dataKey string }

func (v *Version) exemption() exemption { return exemption{v.Checksum, v.App, v.DataKey} }

// exempt lets the values of a stored version pass in each copy of its Config, also under another name.
func (v *Version) exempt() {
	if probe := v.Config; probe.check() != nil && v.HasContent() {
		v.stored = v.exemption()
	}
}

// checkChange is [Config.check] for the values that no version of the configuration has already.
func (c *snapshot) checkChange(next *Config) error {
	if next.check() == nil {
		return nil
	}
	history, _ := c.history() // a version that cannot be read exempts nothing
	exemptions := []exemption{next.stored}
	for _, v := range history {
		exemptions = append(exemptions, v.exemption())
	}
	rest, checksum := *next, gray.SumOf(next.Content).String()
	for _, e := range exemptions {
		if e.checksum == checksum {
			rest.Content = "stored"
		}
		if e.app == rest.App {
			rest.App = ""
		}
		if e.dataKey == rest.DataKey {
			rest.DataKey = ""
		}
	}
	return rest.check()
}
