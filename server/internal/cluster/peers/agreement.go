package peers

import (
	"rollcall/server/internal/cluster/peers/internal/peerpb"
)

// differing compares the nodes' replicas of each other's instances. It returns how many differ
// from their originals, by node. A shorter replica is only late.
func differing(states []*peerpb.StateReply) map[string]int {
	type origin struct {
		node string
		boot uint64
	}
	originals := make(map[origin]*peerpb.Holding)
	for _, s := range states {
		for _, h := range s.GetHoldings() {
			if h.GetNode() == s.GetNode() && h.GetGone() == "" {
				originals[origin{h.GetNode(), h.GetBoot()}] = h
			}
		}
	}
	out := make(map[string]int)
	for _, s := range states {
		for _, h := range s.GetHoldings() {
			if o := originals[origin{h.GetNode(), h.GetBoot()}]; o.GetLength() == h.GetLength() && o.GetDigest() != h.GetDigest() {
				out[s.GetNode()]++
			}
		}
	}
	return out
}
