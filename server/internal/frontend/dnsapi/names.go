package dnsapi

import (
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"

	"rollcall/naming"
)

// Zone is the domain of all names.
const Zone = "rollcall."

const nameServer = "ns." + Zone

// Limits of a name in a message, in bytes (RFC 1035 2.3.4).
const (
	maxLabel = 63
	maxName  = 255
)

// A path is a name in lower case with its labels in reverse order, each followed by a dot. So the path of
// a name is a prefix of the paths of all names below it.
const (
	pathShort   = Zone + "svc."
	pathLong    = Zone + "ns."
	pathAddress = Zone + "addr."
)

// pathOf returns the path of a name in the notation of zone files; empty if the name is invalid. A dot
// within a label becomes a zero byte, which no service has.
func pathOf(name string) string {
	var wire, path [maxName + 1]byte
	size, err := dns.PackDomainName(name, wire[:], 0, nil, false)
	if err != nil || size == 0 || size > maxName {
		return ""
	}
	end := size - 1
	for rest := wire[:end]; len(rest) > 0; {
		label := rest[1 : 1+rest[0]]
		rest = rest[1+len(label):]
		for n, c := range label {
			switch {
			case c == '.':
				c = 0
			case c >= 'A' && c <= 'Z':
				c += 'a' - 'A'
			}
			path[len(rest)+n] = c
		}
		path[len(rest)+len(label)] = '.'
	}
	return string(path[:end])
}

// spelling is a name, a part of one or a path, in which so many hyphens stand for underscores.
type spelling struct {
	text    string
	hyphens int
}

func hyphenated(text string) string { return strings.ReplaceAll(text, "_", "-") }

// spellings returns a part of a name as it is, and then without underscores, which a host name must not have
// (RFC 1123 2.1).
func spellings(text string) []spelling {
	if n := strings.Count(text, "_"); n > 0 {
		return []spelling{{text, 0}, {hyphenated(text), n}}
	}
	return []spelling{{text, 0}}
}

// pathsOf returns the paths of those names of a service that DNS can carry. A namespace gets no spelling
// that another served one has: its services would answer for those that the other lacks.
func pathsOf(k naming.ServiceKey, served []string) (paths []spelling) {
	namespaces := spellings(k.Namespace)
	alike := func(id string) bool {
		return id != k.Namespace && strings.EqualFold(hyphenated(id), hyphenated(k.Namespace))
	}
	if slices.ContainsFunc(served, alike) {
		namespaces = namespaces[:1]
	}
	var parents []spelling
	for _, namespace := range namespaces {
		for _, group := range spellings(k.Group) {
			parents = append(parents, spelling{group.text + ".grp." + namespace.text + ".ns." + Zone, group.hyphens + namespace.hyphens})
		}
	}
	if k.Namespace == naming.DefaultNamespace && k.Group == naming.DefaultGroup {
		parents = append(parents, spelling{"svc." + Zone, 0})
	}
	for _, name := range spellings(strings.ReplaceAll(k.Name, `\`, `\\`)) {
		for _, parent := range parents {
			for _, labels := range []string{name.text + ".", "_" + name.text + "._tcp."} {
				paths = append(paths, spelling{pathOf(labels + parent.text), name.hyphens + parent.hyphens})
			}
		}
	}
	return slices.DeleteFunc(paths, func(p spelling) bool { return p.text == "" })
}

// structural reports whether a path exists without any service. That includes NAMESPACE.ns and
// grp.NAMESPACE.ns of any namespace, so they do not tell which are served.
func structural(path string) bool {
	if rest, ok := strings.CutPrefix(path, pathLong); ok {
		_, rest, _ = strings.Cut(rest, ".")
		return rest == "" || rest == "grp."
	}
	return path == pathShort || path == pathAddress
}

// addressOf returns the address of an instance; false if it has a host name.
func addressOf(host string) (netip.Addr, bool) {
	a, err := netip.ParseAddr(naming.WithoutBrackets(host))
	return a.WithZone("").Unmap(), err == nil
}

// addressLabel spells an address as 10-0-0-1, or as 32 hexadecimal digits.
func addressLabel(a netip.Addr) string {
	if a.Is4() {
		return strings.ReplaceAll(a.String(), ".", "-")
	}
	return hex.EncodeToString(a.AsSlice())
}

// addressAt returns the address that a path below pathAddress spells.
func addressAt(path string) (netip.Addr, bool) {
	label := strings.TrimSuffix(strings.TrimPrefix(path, pathAddress), ".")
	a, _ := netip.ParseAddr(strings.ReplaceAll(label, "-", "."))
	if b, err := hex.DecodeString(label); err == nil {
		a, _ = netip.AddrFromSlice(b)
	}
	return a, a.IsValid() && addressLabel(a.Unmap()) == label
}

// targetOf returns the target of an instance's SRV record, and its address unless it has a host name.
func targetOf(host string) (string, netip.Addr) {
	if a, ok := addressOf(host); ok {
		return addressLabel(a) + ".addr." + Zone, a
	}
	return dns.CanonicalName(host), netip.Addr{}
}
