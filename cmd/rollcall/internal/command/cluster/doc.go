// Package cluster has the commands that operate a cluster: status, node, snapshot, secret, switch and healthcheck.
package cluster
