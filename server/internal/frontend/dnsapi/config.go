package dnsapi

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/internal/setting"
	"rollcall/naming"
)

// DefaultTTL is the default of Config.TTL.
const DefaultTTL = time.Second

const maxTTL = time.Hour

// Config of a [Server].
type Config struct {
	Address    string        // ip:port for UDP and TCP; empty: DNS is off
	Namespaces []string      // that are served
	TTL        time.Duration // of answers, in whole seconds
	Advertise  netip.Addr    // of the zone's name server if Address has a wildcard; zero: none
}

// Validate returns an error that names every invalid value by its setting.
func (c Config) Validate() error {
	var errs []error
	bad := func(names, format string, args ...any) { errs = append(errs, setting.Errorf(names, format, args...)) }
	if c.Address != "" {
		host, port, _ := net.SplitHostPort(c.Address)
		if _, err := strconv.ParseUint(port, 10, 16); err != nil || host != "" && net.ParseIP(host) == nil {
			bad("dns", "dns is %q: it must be ip:port or :port, such as 127.0.0.1:8600, or empty for no DNS", c.Address)
		}
		if len(c.Namespaces) == 0 {
			bad("dns dns-namespaces", "dns-namespaces is empty: DNS has no authentication, so name the namespaces that "+
				"everybody may read, such as --dns-namespaces public")
		}
	}
	for n, id := range c.Namespaces {
		same := slices.IndexFunc(c.Namespaces[:n], func(o string) bool { return o != id && strings.EqualFold(o, id) })
		switch {
		case naming.CheckNamespace(id) != nil || len(id) > maxLabel:
			bad("dns-namespaces", "dns-namespaces has %q: it must be the id of a namespace, with at most %d ASCII letters, "+
				"digits, _ and -; see `rollcall namespace list`", id, maxLabel)
		case same >= 0:
			bad("dns-namespaces", "dns-namespaces has %q and %q: DNS ignores letter case, so name only one of them",
				c.Namespaces[same], id)
		}
	}
	if c.TTL < 0 || c.TTL > maxTTL || c.TTL%time.Second != 0 {
		bad("dns-ttl", "dns-ttl is %v: it must be whole seconds from 0s to 1h", c.TTL)
	}
	return errors.Join(errs...)
}
