package gray

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// addressSet is the parsed form of [Rule.Addresses]. A lookup costs the same for any number of members.
type addressSet struct {
	networks map[netip.Prefix]bool // masked; an address is a network of full length
	lengths  []int                 // that the networks have
	texts    map[string]bool       // the other members, such as host names
}

func parseAddresses(list string) *addressSet {
	s := &addressSet{networks: make(map[netip.Prefix]bool, strings.Count(list, ",")+1), texts: make(map[string]bool)}
	for member := range strings.SplitSeq(list, ",") {
		member = strings.TrimSpace(member)
		var network netip.Prefix
		if strings.Contains(member, "/") {
			network, _ = netip.ParsePrefix(member)
		} else if ip, err := netip.ParseAddr(member); err == nil && ip.Unmap().Zone() == "" {
			network = netip.PrefixFrom(ip.Unmap(), ip.Unmap().BitLen())
		}
		if !network.IsValid() {
			s.texts[member] = true
			continue
		}
		s.networks[network.Masked()] = true
		if !slices.Contains(s.lengths, network.Bits()) {
			s.lengths = append(s.lengths, network.Bits())
		}
	}
	return s
}

// has reports whether the set has an address in any spelling, or a network with it.
func (s *addressSet) has(address string) bool {
	ip, _ := netip.ParseAddr(address)
	return s.texts[address] || slices.ContainsFunc(s.lengths, func(bits int) bool {
		network, err := ip.Unmap().Prefix(bits)
		return err == nil && s.networks[network]
	})
}

// Unmatchable returns a member of a rule's addresses that is no address and no network, such as 10.0.0.*; empty:
// there is none. It matches only a client that reports this very text as its address.
func Unmatchable(r Rule) string {
	if r.Addresses == "" {
		return ""
	}
	texts := parseAddresses(r.Addresses).texts
	delete(texts, "")
	if len(texts) == 0 {
		return ""
	}
	return slices.Min(slices.Collect(maps.Keys(texts)))
}
