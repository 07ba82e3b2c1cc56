// Package cluster has the commands that operate a cluster: status, node, snapshot, secret, switch and healthcheck.
//
// # Goroutines
//
// A snapshot is verified in a goroutine while it is written to its file. It ends before the command does.
package cluster
