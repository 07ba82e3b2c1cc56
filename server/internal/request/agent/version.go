package agent

import (
	"slices"
	"strings"

	"rollcall/naming"
)

// version has the numbers of a version such as 2.2.0.1.
type version [4]int

// parseVersion reads the numbers at the beginning of a text such as v1.4.2-SNAPSHOT. Missing ones are 0.
func parseVersion(text string) (v version) {
	const largest = 1 << 20 // prevents an overflow
	part := 0
	for _, r := range strings.TrimPrefix(text, "v") {
		switch {
		case r >= '0' && r <= '9':
			v[part] = min(v[part]*10+int(r-'0'), largest)
		case r == '.' && part < len(v)-1:
			part++
		default:
			return v
		}
	}
	return v
}

func (v version) before(other version) bool { return slices.Compare(v[:], other[:]) < 0 }

// in reports whether v is at least from, and before end.
func (v version) in(from, end version) bool { return !v.before(from) && v.before(end) }

// AcceptsUDP reports whether an HTTP client understands UDP pushes. The switches have the lowest version of each SDK.
func AcceptsUDP(agent string, switches naming.Switches) bool {
	name, text, ok := strings.Cut(agent, ":v")
	lowest := ""
	switch name {
	case "Nacos-Java-Client":
		lowest = switches.PushJava
	case "Nacos-DNS":
		lowest = switches.PushDNS
	case "Nacos-C-Client", "vip-client4cpp":
		lowest = switches.PushC
	case "Nacos-Go-Client":
		lowest = switches.PushGo
	case "Nacos-CSharp-Client":
		lowest = switches.PushCSharp
	default:
		return false
	}
	return ok && !parseVersion(text).before(parseVersion(lowest))
}
