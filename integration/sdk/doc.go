// Package sdk tests the Go SDK of Rollcall and the unmodified clients of Nacos, in Go and in their own runtimes.
// A test of one feature with such a client is in the package of that feature.
package sdk
