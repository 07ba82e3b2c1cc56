package integration

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// Serial makes names unique within the process.
//
//nolint:gochecknoglobals // it belongs to the process
var Serial atomic.Int64

// UniqueName returns a legal service, group or namespace name that no other test
// uses.
func UniqueName(t *testing.T) string {
	t.Helper()
	clean := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '-'
	}, strings.TrimPrefix(t.Name(), "Test"))
	return fmt.Sprintf("%s-%d-%d", clean[:min(len(clean), 30)], os.Getpid(), Serial.Add(1))
}

// shared is the node of the tests that are not simulated, and the temporary folder of the process.
type shared struct {
	mu      sync.Mutex
	dir     string
	node    *Node
	trouble []error
}

//nolint:gochecknoglobals // one node for all tests of the process
var theShared shared

// SharedNode returns the shared node. It starts the node for the first test, and again
// after a crash. A failed test prints the node's output since its start.
func SharedNode(t *testing.T) *Node {
	t.Helper()
	reserve(t, 1) // for its clients
	n, err := theShared.get()
	if err != nil {
		t.Fatal(err)
	}
	began := len(n.Logs())
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}
		if out := n.Logs()[began:]; out != "" {
			t.Logf("output of the shared node meanwhile:\n%s", out[max(0, len(out)-4<<10):])
		}
	})
	return n
}

// OnNode returns a simulated subtest with one node.
func OnNode(test func(*testing.T, *Node)) func(*testing.T) {
	return func(t *testing.T) {
		Simulate(t, func(t *testing.T) { test(t, StartNode(t)) })
	}
}

// ScratchDir returns a new folder that exists until the process ends: SDKs of 1.x cannot be
// closed and write until then.
func ScratchDir(t *testing.T) string {
	t.Helper()
	dir, err := ScratchRoot()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, UniqueName(t))
}

// ScratchRoot returns the temporary directory of this process.
func ScratchRoot() (string, error) {
	theShared.mu.Lock()
	defer theShared.mu.Unlock()
	return theShared.scratchLocked()
}

func (s *shared) scratchLocked() (string, error) {
	if s.dir != "" {
		return s.dir, nil
	}
	var err error
	s.dir, err = os.MkdirTemp("", "rollcall-integration-")
	return s.dir, err
}

func (s *shared) get() (*Node, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.node != nil {
		if s.node.Running() {
			return s.node, nil
		}
		s.trouble = append(s.trouble, fmt.Errorf("it died:\n%s", s.node.log.Tail()))
		s.node = nil
	}
	if len(s.trouble) > 3 {
		return nil, errors.Join(s.trouble...)
	}
	dir, err := s.scratchLocked()
	if err != nil {
		return nil, err
	}
	n, err := NewNode(WithDataDir(filepath.Join(dir, fmt.Sprintf("data-%d", len(s.trouble)))))
	if err != nil {
		return nil, err
	}
	if err := n.start(); err != nil {
		n.Close()
		s.trouble = append(s.trouble, err)
		return nil, err
	}
	s.node = n
	return n, nil
}

func (s *shared) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.node != nil {
		if !s.node.Running() {
			s.trouble = append(s.trouble, fmt.Errorf("it died:\n%s", s.node.log.Tail()))
		} else if code, err := s.node.Terminate(); err != nil || code != 0 {
			s.trouble = append(s.trouble, fmt.Errorf("exit code %d after SIGTERM (%w)\n%s", code, err, s.node.log.Tail()))
		}
		if report := s.node.Trouble(); report != "" {
			s.trouble = append(s.trouble, errors.New(report))
		}
	}
	if s.dir != "" {
		_ = os.RemoveAll(s.dir)
	}
	return errors.Join(s.trouble...)
}
