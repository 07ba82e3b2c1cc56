package applied

import (
	"cmp"
	"slices"

	"rollcall/naming"
)

// Limits of the selections of one service. With them, a report without kept instances fits into [StreamBytes].
const (
	MaxSelections        = 40  // by cluster or metadata; a report can have one more, with instances
	MaxSelectionBytes    = 200 // of the clusters and the selector together
	MaxSelectedInstances = 30
)

// Selection is a part of a list that a program uses for one purpose, such as an upstream of a proxy. A drain leaves an
// instance in it. An empty field selects everything.
type Selection struct {
	Clusters  string               `json:",omitempty"` // comma-separated
	Selector  string               `json:",omitempty"` // of metadata, as for --selector
	Instances []naming.InstanceKey `json:",omitempty"`
}

// Compare orders selections.
func (s Selection) Compare(o Selection) int {
	return cmp.Or(cmp.Compare(s.Clusters, o.Clusters), cmp.Compare(s.Selector, o.Selector),
		slices.CompareFunc(s.Instances, o.Instances, naming.InstanceKey.Compare))
}

// Equal reports whether two selections have the same fields.
func (s Selection) Equal(o Selection) bool { return s.Compare(o) == 0 }
