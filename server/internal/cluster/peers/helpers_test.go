package peers

import (
	"maps"
	"slices"
	"time"

	"rollcall/distro"
)

const ms = time.Millisecond

// nodes are live members by name; n1 is this node.
type nodes map[string]distro.Member

func (n nodes) Ready() error { return nil }

func (n nodes) Self() distro.Member { return distro.Member{Name: "n1"} }

func (n nodes) Alive() []distro.Member { return slices.Collect(maps.Values(n)) }

func (n nodes) Get(name string) (distro.Member, bool) {
	m, ok := n[name]
	return m, ok
}

func (n nodes) ByID(id string) (distro.Member, bool) {
	for _, m := range n {
		if m.ID == id {
			return m, true
		}
	}
	return distro.Member{}, false
}
