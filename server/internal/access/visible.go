package access

import (
	"cmp"

	"rollcall/naming"
)

// VisibleIn is [Pass.Visible] for a list of one namespace and group; an empty one stands for all. It shows
// all if the caller may read all services there, so that the list can be counted without a scan.
func (p *Pass[B]) VisibleIn(namespace, group string) naming.Visibility {
	visible := p.Visible()
	if visible.Shows(naming.ServiceKey{Namespace: cmp.Or(namespace, "*"), Group: cmp.Or(group, "*"), Name: "*"}) {
		return naming.AllVisible()
	}
	return visible
}
