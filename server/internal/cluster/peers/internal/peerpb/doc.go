// Package peerpb holds the messages of the calls between nodes, generated from peer.proto by `make proto`.
package peerpb
