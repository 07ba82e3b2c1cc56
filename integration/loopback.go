package integration

import "fmt"

// WithOwnAddresses gives each node of a cluster another loopback address, from 127.0.0.2 on. It needs Linux.
func WithOwnAddresses() Option {
	last := 1
	return func(n *Node) {
		last++
		n.Host = fmt.Sprint("127.0.0.", last)
	}
}
