package external

import (
	"bufio"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// MoveTimeout is the time for any step of a move, such as the start of a JVM on a busy machine.
const MoveTimeout = 5 * time.Minute

// FleetMember is one instance of an application. A restart replaces its process.
type FleetMember struct {
	Client, Service string   // client is a directory under clients
	Offers, Calls   []string // services of Spring, or interfaces of Dubbo
	Env             []string // further variables of its process
	Process         *MemberProcess
}

// MemberProcess is a running program member; see clients/README.md.
type MemberProcess struct {
	Port, Servers string
	Targets       io.WriteCloser
	Ready, Exited chan struct{}
	Kill          func() error // sends SIGKILL
	Log           integration.LogBuffer
}

// AnsweredCall says that a caller has reached an instance. Both are given by their ports.
type AnsweredCall struct{ caller, target, instance string }

// CallingFleet is a set of applications that call each other, and counts their calls.
type CallingFleet struct {
	T       *testing.T          // the processes end with it
	Env     map[string][]string // by client
	Members []*FleetMember

	mu       sync.Mutex
	Answered map[AnsweredCall]int
	failures []string
	awaited  string // a new interface, whose calls count from the first answer
}

// Start gives the member a new process, and leaves its previous one running.
func (f *CallingFleet) Start(t *testing.T, m *FleetMember, servers string) {
	t.Helper()
	port, err := integration.FreePort()
	require.NoError(t, err)
	f.StartAt(t, m, servers, strconv.Itoa(port))
}

// StartAt is start with a given port. It does not wait until the process has registered.
func (f *CallingFleet) StartAt(t *testing.T, m *FleetMember, servers, port string) {
	t.Helper()
	p := &MemberProcess{Port: port, Servers: servers, Ready: make(chan struct{}), Exited: make(chan struct{})}
	program := filepath.Join("clients", m.Client, "member")
	cmd := Command(f.T.Context(), program, slices.Concat(f.Env[m.Client], m.Env, []string{
		"HOME=" + f.T.TempDir(), "SERVERS=" + servers, "SERVICE=" + m.Service, "PORT=" + p.Port,
		"OFFERS=" + strings.Join(m.Offers, ","),
	}))
	cmd.Stderr = &p.Log
	p.Kill = cmd.Cancel
	var err error
	p.Targets, err = cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	f.T.Cleanup(func() { <-p.Exited })
	go func() {
		defer close(p.Exited)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			f.record(m.Service, p, lines.Text())
		}
		_ = cmd.Wait() // reports the signal at the end of the test
	}()
	for _, target := range m.Calls {
		_, err = fmt.Fprintln(p.Targets, target)
		require.NoError(t, err)
	}
	m.Process = p
}

func (f *CallingFleet) record(service string, p *MemberProcess, line string) {
	word, rest, _ := strings.Cut(line, " ")
	target, detail, _ := strings.Cut(rest, " ")
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case word == "ready":
		close(p.Ready)
	case word == "ok":
		f.Answered[AnsweredCall{p.Port, target, detail}]++
		if target == f.awaited {
			f.awaited = ""
		}
	case target != f.awaited:
		f.failures = append(f.failures,
			fmt.Sprintf("%s %s:%s: %.300s", time.Now().Format("15:04:05.000"), service, p.Port, line))
	}
}

// Await waits for the event ready or exited.
func (p *MemberProcess) Await(t *testing.T, event <-chan struct{}) {
	t.Helper()
	select {
	case <-event:
	case <-p.Exited:
		if event != p.Exited {
			require.FailNow(t, "the process has exited", p.Log.Tail())
		}
	case <-time.After(MoveTimeout):
		require.FailNow(t, "the process does not start or stop", p.Log.Tail())
	}
}

// CallNewInterface makes a running member call an interface, and waits for the first answer.
func (f *CallingFleet) CallNewInterface(t *testing.T, caller, provider *FleetMember, name string) {
	t.Helper()
	f.mu.Lock()
	f.awaited = name
	f.mu.Unlock()
	began := time.Now()
	caller.Calls = append(caller.Calls, name)
	_, err := fmt.Fprintln(caller.Process.Targets, name)
	require.NoError(t, err)
	f.AwaitAnswer(t, caller, provider, name)
	t.Logf("the new interface %s was called from the other side after %v", name, time.Since(began).Round(time.Second/10))
}

// AwaitAnswer waits until a caller has reached a provider.
func (f *CallingFleet) AwaitAnswer(t *testing.T, caller, provider *FleetMember, target string) {
	t.Helper()
	call := AnsweredCall{caller.Process.Port, target, provider.Process.Port}
	f.mu.Lock()
	before := f.Answered[call]
	f.mu.Unlock()
	integration.Eventually(t, MoveTimeout, func() error {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.Answered[call] == before {
			return fmt.Errorf("%s does not reach %s: %+v\n%s", caller.Service, provider.Service, call, caller.Process.Log.Tail())
		}
		return nil
	})
}

// AwaitCallers waits until each caller of the providers has had another answer from each of them.
func (f *CallingFleet) AwaitCallers(t *testing.T, providers ...*FleetMember) {
	t.Helper()
	for _, provider := range providers {
		for _, caller := range f.Members {
			for _, target := range caller.Calls {
				if slices.Contains(provider.Offers, target) {
					f.AwaitAnswer(t, caller, provider, target)
				}
			}
		}
	}
}

// TakeCounts returns the results of all calls since its last call.
func (f *CallingFleet) TakeCounts() (answered int, failures []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, count := range f.Answered {
		answered += count
	}
	clear(f.Answered)
	failures, f.failures = f.failures, nil
	return answered, failures
}

// AnswersOf returns how many calls a provider has answered since the last [CallingFleet.TakeCounts].
func (f *CallingFleet) AnswersOf(provider *FleetMember) (answers int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for call, count := range f.Answered {
		if call.instance == provider.Process.Port {
			answers += count
		}
	}
	return answers
}
