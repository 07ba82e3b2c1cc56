// Package selection reads the texts that select instances: addresses and metadata selectors. The command
// line and the server share it, so that both refuse the same input with the same sentence.
package selection

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/internal/text/entries"
	"rollcall/naming"
)

// AnyPort is the port of an [Address] that names a whole host.
const AnyPort = -1

// The limits of a selector. Each instance is compared with all its parts.
const (
	maxRequirements  = 100
	maxSelectorBytes = 64 << 10
)

const withPort = "be IP:PORT, such as 10.0.0.7:8080 or [fd00::7]:8080"

// Address is a host with or without a port.
type Address struct {
	IP   string // without brackets
	Port int
}

// ParseAddress reads ip:port or ip. An IPv6 address with a port needs brackets.
func ParseAddress(text string) (Address, error) {
	a := Address{naming.WithoutBrackets(text), AnyPort}
	if naming.CheckIP(text) == nil {
		return a, nil
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil || strings.Contains(text, "/") {
		return a, invalid("address", text, withPort)
	}
	if a.Port, err = naming.ParsePort(port); err != nil {
		return a, err
	}
	a.IP = host
	return a, naming.CheckIP(host)
}

// ParseInstance is [ParseAddress] for an address that needs a port.
func ParseInstance(text string) (Address, error) {
	a, err := ParseAddress(text)
	if err == nil && a.Port == AnyPort {
		err = invalid("address", text, withPort)
	}
	return a, err
}

// String returns the text that [ParseAddress] reads.
func (a Address) String() string {
	if a.Port == AnyPort {
		return a.IP
	}
	return net.JoinHostPort(naming.WithoutBrackets(a.IP), strconv.Itoa(a.Port))
}

// Matches reports whether an instance is at the address, in any spelling.
func (a Address) Matches(ip string, port int) bool {
	return (a.Port == AnyPort || a.Port == port) && naming.SameHost(a.IP, ip)
}

// canonical is the same for all spellings of an address.
func (a Address) canonical() Address { return Address{naming.CanonicalHost(a.IP), a.Port} }

// requirement is one part of a selector.
type requirement struct {
	key, value      string
	compare, negate bool // without compare the key must exist
}

func parseRequirement(text string) (r requirement, err error) {
	r.key, r.value, r.compare = strings.Cut(text, "=")
	if r.compare {
		if r.key, r.negate = strings.CutSuffix(r.key, "!"); !r.negate {
			r.value = strings.TrimPrefix(r.value, "=")
		}
	} else {
		r.key, r.negate = strings.CutPrefix(r.key, "!")
	}
	r.key, r.value = strings.TrimSpace(r.key), strings.TrimSpace(r.value)
	if r.key == "" || r.key[0] == '!' || !r.compare && strings.ContainsAny(r.key, " ()<>") {
		return r, invalid("selector", text, "be key=value, key!=value, key or !key, several with commas")
	}
	// A value that must be equal may be Chinese text. Elsewhere the comma is meant as a separator, and would select too much.
	if _, rest, found := strings.Cut(text, "\uff0c"); found && (r.negate || !r.compare || strings.Contains(rest, "=")) {
		return r, invalid("selector", text, "have ASCII commas between its parts, not full-width ones (U+FF0C)")
	}
	return r, nil
}

func (r requirement) matches(metadata naming.Metadata) bool {
	value, ok := metadata.Lookup(r.key)
	return (ok && (!r.compare || value == r.value)) != r.negate
}

// Filter is a parsed [api.InstanceFilter]. The zero value passes all instances.
type Filter struct {
	Addresses []Address

	indexed  map[Address]bool // the canonical Addresses, if there are several
	clusters map[string]bool
	state    string
	selector []requirement
}

// Parse reads a filter, except for its service. The error is a [*naming.InvalidError].
func Parse(q api.InstanceFilter) (f Filter, err error) {
	if f.state = q.State; f.state != "" && !slices.Contains(api.InstanceStates(), f.state) {
		return f, invalid("state", f.state, "be one of "+strings.Join(api.InstanceStates(), ", "))
	}
	if f.Addresses, err = parseList("address", q.Address, ParseAddress); err != nil {
		return f, err
	}
	f.index()
	if f.selector, err = parseSelector(q.Selector); err != nil {
		return f, err
	}
	f.clusters, err = parseClusters(q.Cluster)
	return f, err
}

func (f *Filter) index() {
	if len(f.Addresses) <= 1 {
		return
	}
	f.indexed = make(map[Address]bool, len(f.Addresses))
	for _, a := range f.Addresses {
		f.indexed[a.canonical()] = true
	}
}

// WithAddresses returns the filter with further addresses.
func (f Filter) WithAddresses(more []Address) Filter {
	f.Addresses = slices.Concat(f.Addresses, more)
	f.index()
	return f
}

func parseSelector(text string) ([]requirement, error) {
	if parts := strings.Count(text, ",") + 1; parts > maxRequirements {
		return nil, naming.TooMany("selector", parts, "parts", maxRequirements)
	}
	if len(text) > maxSelectorBytes {
		return nil, invalid("selector", text, fmt.Sprintf("have at most %d bytes", maxSelectorBytes))
	}
	return parseList("selector", text, parseRequirement)
}

// parseClusters returns the set of the names in a list; nil for an empty text.
func parseClusters(text string) (map[string]bool, error) {
	names, err := parseList("cluster", text, func(name string) (string, error) {
		if name == "" {
			return "", invalid("cluster", text, "be the name of a cluster, or several with commas")
		}
		return name, naming.CheckClusters(name)
	})
	if len(names) == 0 {
		return nil, err
	}
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set, nil
}

func parseList[T any](field, text string, parse func(string) (T, error)) (out []T, err error) {
	if text == "" {
		return nil, nil
	}
	if strings.Count(text, ",") >= entries.Free {
		return nil, invalid(field, text, fmt.Sprintf("have at most %d entries", entries.Free))
	}
	for part := range strings.SplitSeq(text, ",") {
		value, err := parse(strings.TrimSpace(part))
		if err != nil {
			return nil, err
		}
		out = append(out, value)
	}
	return out, nil
}

// Matches reports whether an instance passes the filter.
func (f Filter) Matches(i *api.Instance) bool {
	return f.hasAddress(i.IP, i.Port) && f.MatchesValues(i, naming.MetadataOf(i.Metadata))
}

// MatchesAddress is the part of [Filter.Matches] that concerns the address.
func (f Filter) MatchesAddress(i *naming.Registration) bool { return f.hasAddress(i.IP, i.Port) }

func (f Filter) hasAddress(ip string, port int) bool {
	if f.indexed != nil {
		host := naming.CanonicalHost(ip)
		return f.indexed[Address{host, port}] || f.indexed[Address{host, AnyPort}]
	}
	return f.Addresses == nil || slices.ContainsFunc(f.Addresses, func(a Address) bool { return a.Matches(ip, port) })
}

// HasValues reports whether the filter has conditions besides the addresses.
func (f Filter) HasValues() bool { return f.clusters != nil || f.state != "" || f.selector != nil }

// ReadsOverrides reports whether an override can change what the filter selects.
func (f Filter) ReadsOverrides() bool { return f.state != "" || f.selector != nil }

// MatchesValues is the rest of [Filter.Matches]. Of i, it reads only the cluster, the state, and whether there is an
// override.
func (f Filter) MatchesValues(i *api.Instance, metadata naming.Metadata) bool {
	return (f.clusters == nil || f.clusters[i.Cluster]) &&
		(f.state == "" || f.state == i.State || f.state == "overridden" && i.Override != nil) &&
		!slices.ContainsFunc(f.selector, func(r requirement) bool { return !r.matches(metadata) })
}

// Unmatched returns the addresses of the filter that none of the instances has.
func (f Filter) Unmatched(instances []api.Instance) []Address {
	if f.Addresses == nil {
		return nil
	}
	found := make(map[Address]bool)
	for n := range instances {
		host := naming.CanonicalHost(instances[n].IP)
		found[Address{host, instances[n].Port}], found[Address{host, AnyPort}] = true, true
	}
	return slices.DeleteFunc(slices.Clone(f.Addresses), func(a Address) bool { return found[a.canonical()] })
}

func invalid(field, value, must string) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: field, Text: fmt.Sprintf("%s is %q: it must %s", field, naming.Clip(value), must)}
}
