package server

import (
	"fmt"
	"net"
	"net/netip"

	"rollcall/internal/system/socket"
	"rollcall/server/internal/frontend/dnsapi"
)

func (c Config) dns() dnsapi.Config {
	return dnsapi.Config{Address: c.DNS, Namespaces: splitList(c.DNSNamespaces), TTL: c.DNSTTL}
}

// newDNS opens the port of the DNS front end.
func (n *Node) newDNS() (*dnsapi.Server, error) {
	cfg := n.cfg.dns()
	cfg.Advertise, _ = netip.ParseAddr(n.cfg.ip()) // Validate has checked it
	return dnsapi.New(cfg, n.registry, n.persistent.HasLeader, n.log, n.metrics)
}

// canListenForDNS returns an error if the setting names an address of another machine.
func (c Config) canListenForDNS() error {
	host, _, _ := net.SplitHostPort(c.DNS)
	if host == "" {
		return nil
	}
	l, err := socket.Listen(net.JoinHostPort(host, "0"))
	if err != nil {
		return fmt.Errorf("dns is %q: %w; it must have an address of this machine, or only :port", c.DNS, err)
	}
	return l.Close()
}
