// Package web is the HTTP port of a node, which several front ends share: the listener with its
// limits, the routing, the refusals that precede every route, and the readers of forms and logins.
//
// A front end brings its routes; see [FrontEnd]. No other code registers paths, and [Describe] writes
// them all as OpenAPI.
//
// # Forms
//
// Query and form are one set of parameters, in which the query wins. Malformed escapes and invalid
// text are refused, except in the forms that official SDKs send unescaped: see [Parse].
//
// # Memory
//
// A body that is not small reserves its memory from the node's budget when it is first read. A handler declares its
// limit with [Expect]. The router answers a refusal of the budget itself, with 503 (reserve.go).
//
// # Proxies
//
// A trusted proxy gives the address of a client by the PROXY protocol (proxyconn.go), or else in a header
// (proxy.go). Handlers find it in RemoteAddr.
//
// # Goroutines
//
// [Server.Run] accepts connections; net/http adds its own.
package web
