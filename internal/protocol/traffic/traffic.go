// Package traffic decides whether callers choose an instance. Its functions expect that overrides are applied.
package traffic

import "rollcall/naming"

// Allowed reports whether an instance is meant to get calls, whatever its health.
func Allowed(i *naming.Registration) bool { return i.Enabled && i.Weight > 0 }

// Receives reports whether an instance is in traffic. Use it for the instances of a list, which shows all of them as
// healthy while the protection threshold is reached.
func Receives(i *naming.Registration) bool { return ReceivesIn(i, naming.Fallback{}) }

// ReceivesIn is [Receives] for a stored instance. f is that of its service.
func ReceivesIn(i *naming.Registration, f naming.Fallback) bool {
	switch {
	case !Allowed(i):
		return false
	case i.Starting:
		return f.Starting
	}
	return i.Healthy || f.Protected
}
