package integration

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"sync"
	"testing"

	_ "rollcall/cmd/rollcall/inprocess"
)

// childEnv makes the test binary run as a client process. Its value is the address of the
// gRPC port and a service name, separated by a blank.
const childEnv = "ROLLCALL_TEST_CHILD"

func TestMain(m *testing.M) {
	if job := os.Getenv(childEnv); job != "" {
		os.Exit(runChild(job))
	}
	_ = flag.Set("test.parallel", "1000") // admit and Simulate limit the load
	flag.Parse()
	if flag.Lookup("test.bench").Value.String() == "" {
		debug.SetGCPercent(400)
		// This process has the clients of all tests, and competes with dozens of nodes. With one thread for each
		// CPU it gets too small a share, and its clients miss their grace periods.
		runtime.GOMAXPROCS(max(runtime.NumCPU(), 8))
	}
	code := m.Run()
	err := theShared.close()
	RemoveBinary()
	if err != nil {
		panic(err)
	}
	os.Exit(code)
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

// sharedNode returns the shared node. It starts the node for the first test, and again
// after a crash. A failed test prints the node's output since its start.
func sharedNode(t *testing.T) *Node {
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

// onNode returns a simulated subtest with one node.
func onNode(test func(*testing.T, *Node)) func(*testing.T) {
	return func(t *testing.T) {
		Simulate(t, func(t *testing.T) { test(t, StartNode(t)) })
	}
}

// scratchDir returns a new folder that exists until the process ends: SDKs of 1.x cannot be
// closed and write until then.
func scratchDir(t *testing.T) string {
	t.Helper()
	dir, err := theShared.scratch()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, uniqueName(t))
}

func (s *shared) scratch() (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.scratchLocked()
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
		s.trouble = append(s.trouble, fmt.Errorf("it died:\n%s", s.node.log.tail()))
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
			s.trouble = append(s.trouble, fmt.Errorf("it died:\n%s", s.node.log.tail()))
		} else if code, err := s.node.Terminate(); err != nil || code != 0 {
			s.trouble = append(s.trouble, fmt.Errorf("exit code %d after SIGTERM (%w)\n%s", code, err, s.node.log.tail()))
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
