// Package probe makes single TCP, HTTP, gRPC and MySQL probes, and classifies their results. A result
// never quotes an answer of the target, because all readers of a service see it.
//
// Every connection is dialed with one [net.Dialer] setup, which asks the [Guard] about the resolved
// address. Probes follow no redirect and use no proxy.
//
// TCP, HTTP and MySQL probes open a connection each time. HTTPS and gRPC connections stay open, up to
// a limit. Such a connection belongs to one [Endpoint], and is closed after any error.
//
// Connections end in order, see [hangUp]: that leaves sockets in TIME_WAIT, but a reset would fill the
// logs of targets.
//
// A probe runs in the goroutine of its caller. An idle connection has no goroutine; a timer closes it.
package probe
