package drain

import (
	"context"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
)

// Spares has, for instances that may leave traffic, those that keep serving their callers.
type Spares struct{ guard guard }

// Of returns the value for [registry.DrainOptions].Spare.
func (s Spares) Of(svc naming.ServiceKey, k naming.InstanceKey) *naming.InstanceKey {
	return s.guard.spares[serviceInstance{svc, k}]
}

// Admit decides whether all of some registered instances may be drained, and writes nothing. It refuses copies and,
// unless it is forced, instances that callers need. The caller must be allowed to read their services.
func (d *Drainer) Admit(ctx context.Context, all []api.Instance, force bool) (Spares, error) {
	p := &Plan{drainer: d}
	var copies []api.InstanceName
	for n := range all {
		i := item{service: all[n].ServiceKey(), Instance: &all[n], named: true}
		p.items = append(p.items, i)
		if i.Copy {
			copies = append(copies, i.name())
		}
	}
	if len(copies) > 0 {
		return Spares{}, onlyCopies(copies)
	}
	if force || len(all) == 0 {
		return Spares{}, nil
	}
	g := p.newGuard(ctx)
	if len(g.kept) > 0 {
		return Spares{}, p.refusal(g)
	}
	return Spares{g}, nil
}

// refusal returns the error for a drain of which a guard keeps some instances.
func (p *Plan) refusal(g guard) error {
	var addresses []string
	for _, i := range p.items {
		known := !i.hidden || i.named
		if known && g.keeps(i) && !slices.Contains(addresses, i.Address) {
			addresses = append(addresses, i.Address)
		}
	}
	needed := "one of the instances"
	if len(addresses) > 0 {
		needed = strings.Join(addresses, ", ")
	}
	return &api.Error{
		Code: api.CodeConflict, Reason: api.ReasonNeeded, Value: strings.Join(addresses, ","),
		Text: "nothing was changed: callers need " + needed,
		Hint: "start another instance or drain the failing ones first, or send force",
	}
}
