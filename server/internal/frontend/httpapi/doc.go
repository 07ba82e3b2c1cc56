// Package httpapi is the front end that imitates the HTTP API of Nacos. It also sends UDP pushes to
// clients of the 1.x protocol. It is frozen: features of our own belong to package adminapi.
//
// # Routes
//
// One table has every path that is served, with its methods, permission and parameters; see
// [route]. Package web owns the port, finds the route and reads forms. Requests for parts of Nacos
// that Rollcall does not have are answered by path, see [absent].
//
// The versions of Nacos share their handlers: a [dialect] defines how a group of routes reads
// parameters and writes results and errors.
//
// # Answers
//
// Errors of v1 are text; v2 and v3 return a result with a code. An invalid parameter is refused
// in plain text with a line end and without a content type on all paths, because Nacos does that
// in a filter. A mistake of the client never leads to a 5xx.
//
// A list that may be larger than memory allows is written element by element; see [stream].
//
// # Goroutines
//
//   - the UDP writer sends the pushes of all UDP subscribers one after the other.
//   - the UDP reader receives acknowledgements.
//   - the UDP sweeper removes subscribers with an expired lease.
package httpapi
