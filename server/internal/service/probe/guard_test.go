package probe

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestGuard(t *testing.T) {
	for name, c := range map[string]struct {
		Guard
		to, typ string
		allowed bool
	}{
		"ordinary":             {Guard{}, "10.0.0.1:80", naming.CheckHTTP, true},
		"never probed":         {Guard{}, "198.18.0.1:80", naming.CheckHTTP, false},
		"the same over IPv6":   {Guard{}, "[::ffff:198.18.0.1]:80", naming.CheckHTTP, false},
		"link-local":           {Guard{}, "[fe80::1%eth0]:80", naming.CheckTCP, false},
		"loopback in clusters": {Guard{}, "127.0.0.1:80", naming.CheckTCP, false},
		"loopback alone":       {Guard{Alone: true}, "127.0.0.1:80", naming.CheckTCP, true},
		"loopback with HTTP":   {Guard{Alone: true}, "127.0.0.1:80", naming.CheckHTTP, false},
		"bound to loopback":    {Guard{Loopback: true}, "127.0.0.1:80", naming.CheckHTTP, true},
		"others from there":    {Guard{Loopback: true}, "10.0.0.1:80", naming.CheckTCP, false},
		"denied":               {Guard{Deny: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}, "10.0.0.1:80", naming.CheckTCP, false},
		"allowed":              {Guard{Allow: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}, "10.0.0.1:80", naming.CheckTCP, true},
		"not allowed":          {Guard{Allow: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}, "11.0.0.1:80", naming.CheckTCP, false},
		"port between nodes":   {Guard{NodePort: func(a netip.AddrPort) bool { return a.Port() == 7848 }}, "10.0.0.1:7848", naming.CheckTCP, false},
	} {
		err := c.Permit(netip.MustParseAddrPort(c.to), c.typ)
		require.Equal(t, c.allowed, err == nil, "%s: %v", name, err)
	}
	p := New((&Guard{}).Permit, 0)
	defer p.Close()
	port := netip.MustParseAddrPort(closed(t)).Port()
	for _, host := range []string{"localhost", "127.0.0.1"} { // the address is refused, not the name
		r := p.Probe(Endpoint{host, port, SettingsOf(naming.Checker{Type: naming.CheckTCP})})
		require.Equal(t, Misconfigured, r.Class, r.Text)
	}
}

// The test calls only the guard, and opens no connection.
func TestGuard_AllowListDoesNotOpenForbiddenNetworks(t *testing.T) {
	g := Guard{Allow: forbidden}
	for _, network := range forbidden {
		require.ErrorContains(t, g.Permit(netip.AddrPortFrom(network.Addr(), 80), naming.CheckTCP), "never probed")
	}
}
