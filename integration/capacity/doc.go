// Package capacity has the benchmarks of whole clusters, and the tests of overload and of very many connections.
package capacity
