// Package protocol tests the Nacos naming protocol on one node, with raw clients over HTTP, gRPC and UDP: names,
// addresses, registration, heartbeats, expiry, overrides, lists, the catalog and pushes.
//
// A test that checks a numbered rule of docs/contribute/protocol/semantics.md cites it. Where Rollcall deviates from
// Nacos on purpose, the test says so.
package protocol
