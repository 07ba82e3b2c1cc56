package access

import "rollcall/naming"

// Has reports whether the caller has a permission, or is served without it. Unlike [Pass.Require] it records no refusal.
func (p *Pass[B]) Has(permission Permission, k naming.ServiceKey) bool {
	return p.guard.observes(p.Caller(), permission) || p.Caller().May(permission, k)
}

// Identifies reports whether the caller may learn who the clients of a service or configuration are: their addresses,
// applications, SDKs, connections and users. write is WriteService or WriteConfig. Other callers get only counts.
func (p *Pass[B]) Identifies(write Permission, k naming.ServiceKey) bool {
	return p.Has(ReadOperator, naming.ServiceKey{}) || p.Caller().May(write, k)
}

// RequireIdentifies is [Pass.Identifies] for a request that asks about a certain client, so that even a count would
// identify it. The error is a [*RefusedError].
func (p *Pass[B]) RequireIdentifies(write Permission, k naming.ServiceKey) error {
	if p.Identifies(write, k) {
		return nil
	}
	return p.Require(write, k)
}

// Identified narrows a visibility to the keys for which [Pass.Identifies] is true.
// The result is safe for concurrent use.
func (p *Pass[B]) Identified(write Permission, visible naming.Visibility) naming.Visibility {
	if p.Identifies(write, naming.ServiceKey{Namespace: "*", Group: "*", Name: "*"}) {
		return visible
	}
	caller := p.Caller()
	return visible.Narrow(func(k naming.ServiceKey) bool { return caller.May(write, k) })
}

// Sealer returns the encryption for state that a caller passes from one request to the next, but may not read.
func (p *Pass[B]) Sealer() Sealer { return p.guard.sealer }
