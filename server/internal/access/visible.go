package access

import (
	"cmp"

	"rollcall/naming"
)

// VisibleIn is [Pass.Visible] for a list of one namespace and group; an empty one stands for all. It is
// nil if the caller may read all services there, so that the list can be counted without a scan.
func (p *Pass[B]) VisibleIn(namespace, group string) func(naming.ServiceKey) bool {
	visible := p.Visible()
	if visible == nil || visible(naming.ServiceKey{Namespace: cmp.Or(namespace, "*"), Group: cmp.Or(group, "*"), Name: "*"}) {
		return nil
	}
	return visible
}
