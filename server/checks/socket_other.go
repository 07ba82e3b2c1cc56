//go:build !linux || !(amd64 || arm64)

package checks

// newSocket returns nil: sockets are not reused on this system.
func newSocket(bool) socket { return nil }
