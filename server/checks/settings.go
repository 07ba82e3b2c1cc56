package checks

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"
	"time"
	"unique"

	"golang.org/x/net/idna"

	"rollcall/naming"
)

const defaultInterval = 2 * time.Second

// settings are those of a cluster, with the values derived from them. Comparable.
type settings struct {
	naming.Checker
	request httpRequest
}

func settingsOf(c naming.Checker) unique.Handle[settings] {
	s, timeout := settings{Checker: c}, 2*time.Second
	switch c.Type {
	case naming.CheckTCP:
		timeout = time.Second
	case naming.CheckHTTP:
		s.request = newHTTPRequest(c)
	}
	s.Timeout, s.Interval = cmp.Or(c.Timeout, timeout), cmp.Or(c.Interval, defaultInterval)
	return unique.Make(s)
}

// endpoint is an address with the settings of its checks. Instances with equal endpoints share their
// probes.
type endpoint struct {
	ip       string
	port     uint16
	settings unique.Handle[settings]
}

// hostOf returns the host of an instance as dialers take it: an IP address without brackets, or a
// name in ASCII.
func hostOf(ip string) string {
	if strings.HasPrefix(ip, "[") && strings.HasSuffix(ip, "]") {
		ip = ip[1 : len(ip)-1]
	}
	if address, err := netip.ParseAddr(ip); err == nil {
		if address.Is4In6() {
			return address.Unmap().String()
		}
		return ip
	}
	if name, err := idna.Lookup.ToASCII(ip); err == nil {
		return name
	}
	return ip // such as a name with an underscore, which resolvers accept
}

// withoutZone returns the endpoint as its target knows it: the zone of an IPv6 address names an
// interface of this node.
func (e endpoint) withoutZone() endpoint {
	e.ip, _, _ = strings.Cut(e.ip, "%")
	return e
}

func (e endpoint) address() string { return string(e.appendAddress(nil)) }

// appendAddress appends host:port.
func (e endpoint) appendAddress(b []byte) []byte {
	if strings.Contains(e.ip, ":") {
		b = append(append(append(b, '['), e.ip...), ']')
	} else {
		b = append(b, e.ip...)
	}
	return strconv.AppendUint(append(b, ':'), uint64(e.port), 10)
}

// checkedPort returns the port at which an instance is probed.
func checkedPort(i *naming.Instance, c *naming.Cluster) uint16 {
	if c.UseInstancePort || c.Checker.Type == naming.CheckMySQL {
		return uint16(i.Port)
	}
	return uint16(c.CheckPort)
}

// rules combines the settings of a target with the switches.
func (c *Checker) rules(t *target) rules {
	checker, now := t.settings.Value(), c.switches()
	times := now.TCPCheck
	switch checker.Type {
	case naming.CheckHTTP, naming.CheckGRPC:
		times = now.HTTPCheck
	case naming.CheckMySQL:
		times = now.MySQLCheck
	}
	ms := func(n int) time.Duration { return time.Duration(n) * time.Millisecond }
	return rules{
		rise: int32(cmp.Or(checker.Rise, now.CheckTimes)), fall: int32(cmp.Or(checker.Fall, now.CheckTimes)),
		interval: checker.Interval, pending: min(ms(times.MinMs), checker.Interval), silent: ms(times.MaxMs),
		factor: cmp.Or(times.Factor, 1), strict: checker.Strict,
	}
}
