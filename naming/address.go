package naming

import (
	"net/netip"
	"slices"
	"strings"
)

// CheckIP validates an IPv4 address, an IPv6 address with or without brackets and zone, or a host
// name in ASCII with or without a last dot. It may have 128 characters.
func CheckIP(s string) error {
	const field, must = "ip", "be an IP address or a host name"
	switch {
	case textLen(s) > maxIPLen:
		return tooLong(field, textLen(s), maxIPLen)
	case s == "":
		return badValue(FaultParam, RuleRequired, field, s, must)
	case isHost(s):
		return nil
	case isHost(strings.Trim(s, " ")):
		return padded(field, s)
	case !cleanText(s):
		return illegal(field, s, must)
	}
	err := badValue(FaultParam, RuleFormat, field, s, must)
	switch {
	case strings.ContainsAny(s, ":/"):
		err.Detail = "Give the host alone, without scheme, port or path."
	case !all(s, func(c byte) bool { return c < 0x7f }):
		err.Detail = "Write it in ASCII, an international name in Punycode."
	}
	err.Text = strings.TrimSpace(err.Text + ". " + err.Detail)
	return err
}

func isHost(s string) bool {
	if strings.Contains(s, ":") {
		a, err := netip.ParseAddr(WithoutBrackets(s))
		return err == nil && all(a.Zone(), func(c byte) bool { return wordByte(c) || c == '-' || c == '.' })
	}
	if numeric(s) {
		_, err := netip.ParseAddr(s)
		return err == nil
	}
	for label := range strings.SplitSeq(strings.TrimSuffix(s, "."), ".") {
		if label == "" || label[0] == '-' || !all(label, func(c byte) bool { return wordByte(c) || c == '-' }) {
			return false
		}
	}
	return true
}

// numeric reports whether s has only digits and dots.
func numeric(s string) bool {
	return all(s, func(c byte) bool { return c == '.' || c >= '0' && c <= '9' })
}

// WithoutBrackets returns the ip of an instance without the brackets that an IPv6 address may have.
func WithoutBrackets(ip string) string {
	if len(ip) > 2 && ip[0] == '[' && ip[len(ip)-1] == ']' {
		return ip[1 : len(ip)-1]
	}
	return ip
}

// CanonicalHost returns the same text for all spellings of a host.
func CanonicalHost(ip string) string {
	if !strings.Contains(ip, ":") {
		return strings.ToLower(strings.TrimSuffix(ip, "."))
	}
	if a, err := netip.ParseAddr(WithoutBrackets(ip)); err == nil {
		return a.String()
	}
	return ip
}

// IsHostName reports whether a valid ip is a name, and not an address of IPv4 or IPv6.
func IsHostName(ip string) bool {
	return !strings.Contains(ip, ":") && strings.Trim(ip, "0123456789.") != ""
}

// SameHost reports whether two ips are spellings of one host.
func SameHost(a, b string) bool {
	if a == b {
		return true
	}
	// Scans call this for each instance, and CanonicalHost allocates.
	if !strings.Contains(a, ":") || !strings.Contains(b, ":") {
		return strings.EqualFold(strings.TrimSuffix(a, "."), strings.TrimSuffix(b, "."))
	}
	x, errA := netip.ParseAddr(WithoutBrackets(a))
	y, errB := netip.ParseAddr(WithoutBrackets(b))
	return errA == nil && errB == nil && x == y
}

// Addresses finds the instances at an address without reading the whole service.
type Addresses interface {
	// PublishesAddress reports whether an HTTP or persistent instance has exactly this ip and port.
	PublishesAddress(svc ServiceKey, ip string, port int) bool
	// InstancesAt returns the instances at ip:port, in every spelling of the ip.
	InstancesAt(svc ServiceKey, ip string, port int) []*Registration
}

// Spellings returns all spellings in which ip is registered with port in a service, or ip itself if
// it is not registered.
func Spellings(addresses Addresses, svc ServiceKey, ip string, port int) []string {
	if !numeric(ip) {
		if found := registeredSpellings(addresses, svc, ip, port); found != nil {
			return found
		}
	}
	return []string{ip}
}

// RegisteredIP returns the spelling in which ip is registered with port in a service, or ip itself if
// it is not registered. The error is that of [CheckIP], unless an instance has exactly this ip: stored
// instances stay removable whatever their address is.
func RegisteredIP(addresses Addresses, svc ServiceKey, ip string, port int) (string, error) {
	err := CheckIP(ip)
	if err == nil && numeric(ip) { // an IPv4 address has one spelling
		return ip, nil
	}
	if addresses.PublishesAddress(svc, ip, port) {
		return ip, nil
	}
	found := registeredSpellings(addresses, svc, ip, port)
	switch {
	case slices.Contains(found, ip):
		return ip, nil
	case err != nil || found == nil:
		return ip, err
	}
	return found[0], nil
}

func registeredSpellings(addresses Addresses, svc ServiceKey, ip string, port int) (found []string) {
	for _, i := range addresses.InstancesAt(svc, ip, port) {
		if i.Port == port && SameHost(i.IP, ip) && !slices.Contains(found, i.IP) {
			found = append(found, i.IP)
		}
	}
	return found
}
