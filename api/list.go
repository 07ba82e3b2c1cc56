package api

// List is one page of a list.
type List[T any] struct {
	Items []T `json:"items"`
	Total int `json:"total"` // of all pages
	// Next is the value of the parameter after for the next page; empty: this is the last one.
	Next string `json:"next,omitempty"`
	// Missing are the nodes that did not answer. The list lacks the items that only they have.
	Missing []string `json:"missing,omitempty"`
}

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
