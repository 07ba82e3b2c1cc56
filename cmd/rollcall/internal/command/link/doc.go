// Package link has the command link, which makes two registries show each other's instances. It finds out what the
// two sides are and checks the credentials; package internal/link does the work.
//
// With --listen, one goroutine serves /readyz and /metrics.
package link
