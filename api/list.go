package api

// List is one page of a list.
type List[T any] struct {
	Items []T `json:"items"`
	Total int `json:"total"` // of all pages
	// Next is the value of the parameter after for the next page; empty: this is the last one.
	Next string `json:"next,omitempty"`
	// Missing are the nodes that did not answer. The list lacks the items that only they have.
	Missing []string `json:"missing,omitempty"`
	// Partial is set if the permissions of the caller do not cover the whole query, so that items may be left out. It
	// does not tell whether there are any.
	Partial bool `json:"partial,omitempty"`
	// ClientsHidden is set if the items are clients that the caller may not identify. Items is empty, and Total counts them.
	ClientsHidden bool `json:"clientsHidden,omitempty"`
}

// IsPartial returns Partial. It lets a program test lists of any type.
func (l List[T]) IsPartial() bool { return l.Partial }

// Hidden replaces a value that identifies a client, for a caller who may neither write the client's service or
// configuration nor has the permission operator read.
const Hidden = "(hidden)"

// The number of items on a page.
const (
	DefaultPageSize = 50
	MaxPageSize     = 500
)

// Page are the parameters that select a page of a list.
type Page struct {
	Size  int    `query:"size"`  // 0: DefaultPageSize
	After string `query:"after"` // see List.Next
}
