// Package nacos is the client of the HTTP API of Nacos 2.2 to 3.x, for links, imports and migrations. It knows the
// endpoints, parameters and answers of each version; its caller supplies the connection and the credentials.
//
// Nacos 2 has the v1 API, and Nacos 3 the v3 API and perhaps parts of v1. Rollcall has both. No endpoint tells the
// version to every user, so a client uses the API that answers its first read.
//
// Package client exports [Reader], [Config] and [Accounts], so their exported names are public API.
//
// # Goroutines
//
// [Reader.Changed] and [Client.NamespacesOfServices] make concurrent calls, and wait for them.
package nacos
