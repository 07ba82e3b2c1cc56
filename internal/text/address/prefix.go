package address

import (
	"fmt"
	"net/netip"
	"strings"
)

// ParsePrefixes reads address ranges that are separated by commas.
func ParsePrefixes(text string) ([]netip.Prefix, error) {
	var out []netip.Prefix
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}
		p, err := netip.ParsePrefix(part)
		if address, single := netip.ParseAddr(part); single == nil {
			p, err = address.Prefix(address.BitLen())
		}
		if err != nil {
			return nil, fmt.Errorf("%q is no address range: write 10.0.0.0/8, or several with commas", part)
		}
		out = append(out, p)
	}
	return out, nil
}
