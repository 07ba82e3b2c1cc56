package endpoint

import (
	"strings"
	"time"
)

// Prefix begins the paths that only a Rollcall node serves.
const Prefix = "/rollcall/v1/"

// ConsistentHeader makes a node wait, before it reads, until it has every persistent write that was acknowledged. It
// applies to each GET of an [Endpoint]. A node of 0.7.0 ignores it, while it would refuse an unknown parameter.
const ConsistentHeader = "Rollcall-Consistent"

// NewNamespaceHeader lets a write go to a namespace that nobody has created or used. A node of 0.7.0 ignores it, and
// accepts any namespace.
const NewNamespaceHeader = "Rollcall-New-Namespace"

// The values of [NewNamespaceHeader].
const (
	NamespaceCreate = "create" // the write also creates the namespace, if the caller is an administrator
	NamespaceImply  = "imply"  // the namespace exists only by its use, as after the write of a Nacos client
)

// bulkTimeout limits a call that handles many instances or large contents, or waits for an identity provider.
const bulkTimeout = time.Minute

// Route is the method and the path of an endpoint.
type Route struct {
	Method string
	Path   string // follows [Prefix], unless it begins with a slash
}

// FullPath returns the path from the root of a node.
func (r Route) FullPath() string {
	if strings.HasPrefix(r.Path, "/") {
		return r.Path
	}
	return Prefix + r.Path
}

// String returns the method and the full path, as in GET /rollcall/v1/session.
func (r Route) String() string { return r.Method + " " + r.FullPath() }

// Endpoint is an endpoint in the JSON dialect. Its types are those of package api, or [None].
//
// Each field of the struct Query is a parameter, with a tag such as `query:"service"` or `query:"service,required"`.
// It is a string, a number, a boolean, a time, or a pointer to one. Body and Result are JSON, unless they have a method
// MediaType, such as [Zip]. The result None is answered with 204.
type Endpoint[Query, Body, Result any] struct {
	Route
	// Timeout is how long a client waits for the result. With 0, the client uses its default.
	Timeout time.Duration
}

// Form is an endpoint that was released before the JSON dialect. Add none: a new one is an [Endpoint].
//
// Each field of the struct Parameters has a tag `query:"name"`, `query:"name,required"` or `path:"name"`. It is a
// string, a [Decimal], a boolean, or a pointer to one. Result is JSON, unless it has a method MediaType.
type Form[Parameters, Result any] struct{ Route }

// None is the query, the body or the result of an endpoint that has none. It is a slice only so that a caller can
// pass nil for it.
type None []struct{}

// Decimal is an integer parameter of a [Form]. The handler parses it, after it has checked the permission.
type Decimal string
