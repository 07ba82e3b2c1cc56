package reach

import (
	"net/netip"
	"strings"

	"rollcall/naming"
	"rollcall/server/internal/access"
)

// Verify sets SelfRegistered of a new instance if it has the address of the caller that registers it, and returns it.
func Verify(i *naming.Registration, from string, via access.Via) *naming.Registration {
	caller, err := netip.ParseAddrPort(from)
	ip := caller.Addr().Unmap()
	known := err == nil && (via == access.Direct || via == access.Forwarded)
	i.SelfRegistered = known && ip.IsGlobalUnicast() && i.Ephemeral && !i.IsCopy() && ip == parseIP(i.IP)
	return i
}

// parseIP returns the zero address for a host name.
func parseIP(text string) netip.Addr {
	ip, _ := netip.ParseAddr(strings.Trim(text, "[]"))
	return ip.Unmap()
}
