package probe

import (
	"fmt"
	"net/netip"
	"slices"

	"rollcall/naming"
)

// Guard decides which addresses are probed: registrations make this node open connections.
type Guard struct {
	Allow, Deny []netip.Prefix // Allow: empty for all
	// Loopback is set if this node serves only its own machine, and probes no other. Otherwise it
	// probes its own machine only with TCP, and only if it is Alone.
	Loopback bool
	Alone    bool
	NodePort func(netip.AddrPort) bool // reports a port between nodes; may be nil
}

// forbidden is never probed: addresses that name no single machine, the metadata services of clouds,
// and the network for benchmarks.
//
//nolint:gochecknoglobals // constants
var forbidden = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),
	netip.MustParsePrefix("169.254.0.0/16"),
	netip.MustParsePrefix("224.0.0.0/4"),
	netip.MustParsePrefix("255.255.255.255/32"),
	netip.MustParsePrefix("100.100.100.200/32"),
	netip.MustParsePrefix("168.63.129.16/32"),
	netip.MustParsePrefix("192.0.0.192/32"),
	netip.MustParsePrefix("198.18.0.0/15"),
	netip.MustParsePrefix("::/128"),
	netip.MustParsePrefix("fe80::/10"),
	netip.MustParsePrefix("ff00::/8"),
	netip.MustParsePrefix("fd00:ec2::254/128"),
}

// Permit returns an error for an address that a check of a type must not connect to. It is asked for
// the address behind a name, not for the name.
func (g *Guard) Permit(to netip.AddrPort, checkType string) error {
	ip := to.Addr().Unmap().WithZone("")
	in := func(p netip.Prefix) bool { return p.Contains(ip) }
	why, refusal := "", RefusedAlways
	switch {
	case slices.ContainsFunc(forbidden, in):
		why = "such addresses are never probed"
	case ip.IsLoopback() && !g.Loopback && (!g.Alone || checkType != naming.CheckTCP):
		refusal, why = RefusedLoopback, "it is the registry's own machine; --bind 127.0.0.1 permits it"
	case g.Loopback && !ip.IsLoopback():
		refusal, why = RefusedRemote, "with --bind 127.0.0.1, this node probes only its own machine"
	case slices.ContainsFunc(g.Deny, in):
		refusal, why = RefusedDenied, "check-deny has it"
	case len(g.Allow) > 0 && !slices.ContainsFunc(g.Allow, in):
		refusal, why = RefusedUnlisted, "check-allow does not have it"
	case g.NodePort != nil && g.NodePort(netip.AddrPortFrom(ip, to.Port())):
		why = "it is a port between nodes"
	default:
		return nil
	}
	return &badSettings{error: fmt.Errorf("%v is not probed: %s", to, why), refusal: refusal}
}

// Refusal says which rule of a [Guard] has refused a probe. Nodes exchange the numbers, so a new one is appended.
type Refusal uint8

// The refusals. Zero is none.
const (
	RefusedAlways   Refusal = iota + 1 // no setting permits the address
	RefusedLoopback                    // of a node that serves a network
	RefusedRemote                      // of a node that serves only its own machine
	RefusedDenied
	RefusedUnlisted
)
