package probe

import (
	"cmp"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"time"
	"unique"

	"golang.org/x/net/http/httpguts"
	"golang.org/x/net/idna"

	"rollcall/naming"
)

// DefaultInterval is the time between two probes if the settings have none.
const DefaultInterval = 2 * time.Second

// Settings are those of a cluster, with their defaults and the values derived from them. Comparable.
type Settings struct {
	naming.Checker
	request   httpRequest
	authority string // of HTTP and gRPC requests; empty: the address of the instance
}

// SettingsOf returns the shared settings for a checker.
func SettingsOf(c naming.Checker) unique.Handle[Settings] {
	s, timeout := Settings{Checker: c, authority: authorityOf(c.ServerName)}, 2*time.Second
	switch c.Type {
	case naming.CheckTCP:
		timeout = time.Second
	case naming.CheckHTTP:
		s.request = newHTTPRequest(c)
	}
	s.Timeout, s.Interval = cmp.Or(c.Timeout, timeout), cmp.Or(c.Interval, DefaultInterval)
	return unique.Make(s)
}

// Endpoint is an address with the settings of its checks. Instances with equal endpoints share their
// probes.
type Endpoint struct {
	Host     string // see [HostOf]
	Port     uint16
	Settings unique.Handle[Settings]
}

// Address returns host:port.
func (e Endpoint) Address() string { return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))) }

// authority returns the host that an HTTP or gRPC request names, by which proxies route it.
func (e Endpoint) authority() string {
	if name := e.Settings.Value().authority; name != "" {
		return name
	}
	return e.withoutZone().Address()
}

// authorityOf returns a server name as a header carries it; empty: there is none, or no header can carry it.
// It adds no port, because that of an instance is not the one under which a proxy knows the name.
func authorityOf(serverName string) string {
	host := HostOf(serverName)
	if address, err := netip.ParseAddr(host); err == nil && address.Is6() {
		host = "[" + address.WithZone("").String() + "]"
	}
	if !httpguts.ValidHostHeader(host) {
		return ""
	}
	return host
}

// withoutZone returns the endpoint as its target knows it: the zone of an IPv6 address names an
// interface of this node.
func (e Endpoint) withoutZone() Endpoint {
	e.Host, _, _ = strings.Cut(e.Host, "%")
	return e
}

// HostOf returns the host of an instance as dialers take it: an IP address without brackets, or a
// name in ASCII.
func HostOf(ip string) string {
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
