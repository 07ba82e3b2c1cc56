package distro

import (
	"cmp"
	"slices"
	"strings"
)

// sharers are the nodes that HTTP clients are assigned to, sorted.
type sharers []string

// owner returns the node that gets the requests of an HTTP client: all nodes agree on it while
// they see the same members. It has the highest score (rendezvous hashing, Thaler and
// Ravishankar, 1998), so a node that goes moves no clients but its own.
func (s sharers) owner(publisher string) string {
	return s.ownerAmong(publisher, func(string) bool { return true })
}

// ownerAmong is owner for the eligible nodes; empty if there is none.
func (s sharers) ownerAmong(publisher string, eligible func(node string) bool) string {
	var best string
	var most uint64
	for _, node := range s {
		if !eligible(node) {
			continue
		}
		if score := score(node, publisher); best == "" || score > most {
			best, most = node, score
		}
	}
	return best
}

// score hashes texts (FNV-1a, then the finalizer of MurmurHash3, public domain). Nodes compare
// owners: it must never change.
func score(texts ...string) uint64 {
	h := uint64(14695981039346656037)
	for _, s := range texts {
		for n := range len(s) {
			h = (h ^ uint64(s[n])) * 1099511628211
		}
		h = (h ^ 0x1ff) * 1099511628211 // the end of a text
	}
	h ^= h >> 33
	h *= 0xff51afd7ed558ccd
	h ^= h >> 33
	h *= 0xc4ceb9fe1a85ec53
	return h ^ h>>33
}

// updateOwners chooses the nodes that HTTP clients are assigned to: the living ones that are neither draining nor
// leaving, or all living ones if that leaves none.
func (s *Store) updateOwners() {
	s.mu.Lock() // or an older list could replace that of a concurrent call
	defer s.mu.Unlock()
	all := sharers{s.cfg.Node}
	var staying sharers
	if !s.draining.Load() {
		staying = append(staying, s.cfg.Node)
	}
	if s.cfg.Members != nil {
		for _, m := range s.cfg.Members.Alive() {
			if m.Name == s.cfg.Node {
				continue
			}
			all = append(all, m.Name)
			if !m.Draining && !m.Leaving {
				staying = append(staying, m.Name)
			}
		}
	}
	if len(staying) == 0 {
		staying = all
	}
	slices.SortFunc(staying, strings.Compare)
	s.sharers.Store(&staying)
}

// Owner returns the node that gets the requests of an HTTP client, named by its ip:port, and
// whether it is this one.
func (s *Store) Owner(publisher string) (node string, self bool) {
	node = s.sharers.Load().owner(publisher)
	return node, node == s.cfg.Node
}

// ownsAmong implements Owns of [replica.Config].
func (s *Store) ownsAmong(publisher string, preferred func(node string) bool) bool {
	nodes := s.sharers.Load()
	return cmp.Or(nodes.ownerAmong(publisher, preferred), nodes.owner(publisher)) == s.cfg.Node
}

// Drain says whether HTTP clients are to go to other nodes. Those learn it from the Draining
// flag of the member.
func (s *Store) Drain(on bool) {
	s.draining.Store(on)
	s.updateOwners()
}
