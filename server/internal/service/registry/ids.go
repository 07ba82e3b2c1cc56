package registry

import (
	"strconv"

	"rollcall/naming"
)

// withGeneratedID gives an instance that asks for one a generated id.
func (r *Registry) withGeneratedID(svc naming.ServiceKey, i *naming.Registration) *naming.Registration {
	if i.ID != "" || i.Metadata.Get(naming.MetaIDGenerator) != "snowflake" {
		return i
	}
	id := strconv.FormatUint(r.ids.Add(1), 10)
	return i.With(func(c *naming.Registration) { c.ID = id + "#" + i.Cluster + "#" + svc.Grouped() })
}

// IDs returns the last number that the generator of instance ids used, and the number of
// the generator: each node has one.
func (r *Registry) IDs() (current, worker uint64) { return r.ids.Load(), 0 }
