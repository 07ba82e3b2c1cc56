package nodetest

import (
	"fmt"
	"net"
)

// CheckBind returns an error for a bind address from which a node would probe other machines. Tests register
// addresses such as 10.0.0.1, so every harness calls it for a node that has no network namespace of its own.
func CheckBind(bind string) error {
	ip := net.ParseIP(bind)
	if ip == nil || ip.IsLoopback() { // the node itself refuses what is no address
		return nil
	}
	return fmt.Errorf("a node at %s would probe other machines: bind loopback, or use a network namespace", bind)
}
