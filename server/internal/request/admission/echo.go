package admission

import (
	"errors"
	"fmt"
	"os"
	"runtime"
)

// echo is a pipe from the process to itself. A byte in it is noticed as late as a message from a peer: when the
// goroutines and the sockets that were ready before it have had their turn.
type echo struct {
	r, w *os.File
	b    [1]byte
}

func newEcho() (*echo, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("open a pipe: %w", err)
	}
	return &echo{r: r, w: w}, nil
}

// await sends a byte and waits for it. Where a pipe cannot be polled, as on Windows, it only yields.
func (e *echo) await() {
	sent := false
	raw, err := e.r.SyscallConn()
	if err == nil {
		err = raw.Read(func(uintptr) (done bool) { // false waits for the poller, which a plain read would bypass
			if sent {
				return true
			}
			n, _ := e.w.Write(e.b[:])
			sent = n == 1
			return !sent
		})
	}
	if sent {
		_, _ = e.r.Read(e.b[:]) // fails only after close
	}
	if err != nil {
		runtime.Gosched()
	}
}

func (e *echo) close() error { return errors.Join(e.r.Close(), e.w.Close()) }
