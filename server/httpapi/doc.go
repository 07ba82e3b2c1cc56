// Package httpapi is the HTTP front end. It also sends UDP pushes to clients of the 1.x protocol.
//
// # Routes
//
// One table has every path that is served, with its methods, permission and parameters; see
// [route]. /openapi.yaml is made from it, and no other code registers paths. Requests for parts
// of Nacos that Rollcall does not have are answered by path, see [absent].
//
// Our own API is /rollcall/v1/... The other paths imitate Nacos. Its versions share their
// handlers: a [dialect] defines how a group of routes reads parameters and writes results and
// errors.
//
// # Parameters
//
// Query and form are one set of parameters, in which the query wins. Malformed escapes and invalid
// text are refused, except in the forms that official SDKs send unescaped: see [parse].
//
// # Answers
//
// Errors of v1 are text; v2 and v3 return a result with a code. An invalid parameter is refused
// in plain text with a line end and without a content type on all paths, because Nacos does that
// in a filter. A mistake of the client never leads to a 5xx.
//
// # Goroutines
//
//   - one accepts connections, started by [Server.Start]; net/http adds its own.
//   - the UDP writer sends the pushes of all UDP subscribers one after the other.
//   - the UDP reader receives acknowledgements.
//   - the UDP sweeper removes subscribers with an expired lease.
package httpapi
