package consistency

import (
	"context"

	"github.com/cespare/xxhash/v2"

	"rollcall/naming"
)

// Scope is the persistent data that a decision reads. It is a hash, and equal on all nodes. The scope of a service or of
// a configuration also has the records that concern many of them, such as namespaces, users and keys.
type Scope uint64

// Everything is the scope of all persistent data.
const Everything Scope = 0

// ServiceScope returns the scope of the instances and records of a service.
func ServiceScope(svc naming.ServiceKey) Scope { return scopeOf(svc.Namespace, svc.Group, svc.Name) }

// Scope returns the scope that a record belongs to.
func (k RecordKey) Scope() Scope {
	switch {
	case k.Service != naming.ServiceKey{}:
		return ServiceScope(k.Service)
	case k.Collection == CollectionConfigs:
		return scopeOf(k.Name)
	}
	return Everything
}

func scopeOf(parts ...string) Scope {
	var hash xxhash.Digest
	hash.Reset()
	for _, part := range parts {
		_, _ = hash.WriteString(part) // never fails
	}
	return Scope(max(hash.Sum64(), 1))
}

// Basis is the data that a write was decided from. The leader refuses the write with [ErrConflict] if it has applied a
// later change of the scope.
type Basis struct {
	Scope Scope
	Index uint64 // see [Persistent.AppliedIndex]
}

type basisKey struct{}

// WithBasis returns a context for one write. It is not a field of the write, because it never enters the log.
func WithBasis(ctx context.Context, b Basis) context.Context {
	return context.WithValue(ctx, basisKey{}, b)
}

// BasisOf returns the basis of a write. ok is false if the write has none.
func BasisOf(ctx context.Context) (b Basis, ok bool) {
	b, ok = ctx.Value(basisKey{}).(Basis)
	return b, ok
}
