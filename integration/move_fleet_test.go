//go:build linux && !race

package integration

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
)

// moveTimeout is the time for any step of a move, such as the start of a JVM on a busy machine.
const moveTimeout = 5 * time.Minute

// fleetMember is one instance of an application. A restart replaces its process.
type fleetMember struct {
	client, service string   // client is a directory under clients
	offers, calls   []string // services of Spring, or interfaces of Dubbo
	process         *memberProcess
}

// memberProcess is a running program member; see clients/README.md.
type memberProcess struct {
	port, servers string
	targets       io.WriteCloser
	ready, exited chan struct{}
	kill          func() error // sends SIGKILL
	log           logBuffer
}

// answeredCall says that a caller has reached an instance. Both are given by their ports.
type answeredCall struct{ caller, target, instance string }

// callingFleet is a set of applications that call each other, and counts their calls.
type callingFleet struct {
	t       *testing.T          // the processes end with it
	env     map[string][]string // by client
	members []*fleetMember

	mu       sync.Mutex
	answered map[answeredCall]int
	failures []string
	awaited  string // a new interface, whose calls count from the first answer
}

func newCallingFleet(t *testing.T, env ...string) *callingFleet {
	t.Helper()
	f := &callingFleet{t: t, env: make(map[string][]string), answered: make(map[answeredCall]int)}
	for client, version := range map[string]string{"spring": "2023.0.3.4", "dubbo": "3.3.6"} {
		f.env[client] = append(installClient(t, filepath.Join("clients", client), version), env...)
	}
	add := func(client, service, offers, calls string) {
		f.members = append(f.members, &fleetMember{client: client, service: service, offers: []string{offers}, calls: []string{calls}})
	}
	// gateway, orders and stock are a chain. The last two are also a cycle, and stock has one instance.
	add("spring", "gateway", "gateway", "orders")
	add("spring", "orders", "orders", "stock")
	add("spring", "orders", "orders", "stock")
	add("spring", "stock", "stock", "orders")
	add("dubbo", "billing", "shop.Billing", "shop.Shipping")
	add("dubbo", "shipping", "shop.Shipping", "shop.Billing")
	return f
}

// start gives the member a new process, and leaves its previous one running.
func (f *callingFleet) start(t *testing.T, m *fleetMember, servers string) {
	t.Helper()
	port, err := freePort()
	require.NoError(t, err)
	f.startAt(t, m, servers, strconv.Itoa(port))
}

// startAt is start with a given port. It does not wait until the process has registered.
func (f *callingFleet) startAt(t *testing.T, m *fleetMember, servers, port string) {
	t.Helper()
	p := &memberProcess{port: port, servers: servers, ready: make(chan struct{}), exited: make(chan struct{})}
	cmd := group(f.t.Context(), filepath.Join("clients", m.client, "member"), slices.Concat(f.env[m.client], []string{
		"HOME=" + f.t.TempDir(), "SERVERS=" + servers, "SERVICE=" + m.service, "PORT=" + p.port, "OFFERS=" + strings.Join(m.offers, ","),
	}))
	cmd.Stderr, p.kill = &p.log, cmd.Cancel
	var err error
	p.targets, err = cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	f.t.Cleanup(func() { <-p.exited })
	go func() {
		defer close(p.exited)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			f.record(m.service, p, lines.Text())
		}
		_ = cmd.Wait() // reports the signal at the end of the test
	}()
	for _, target := range m.calls {
		_, err = fmt.Fprintln(p.targets, target)
		require.NoError(t, err)
	}
	m.process = p
}

func (f *callingFleet) record(service string, p *memberProcess, line string) {
	word, rest, _ := strings.Cut(line, " ")
	target, detail, _ := strings.Cut(rest, " ")
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case word == "ready":
		close(p.ready)
	case word == "ok":
		f.answered[answeredCall{p.port, target, detail}]++
		if target == f.awaited {
			f.awaited = ""
		}
	case target != f.awaited:
		f.failures = append(f.failures, fmt.Sprintf("%s %s:%s: %.300s", time.Now().Format("15:04:05.000"), service, p.port, line))
	}
}

// await waits for the event ready or exited.
func (p *memberProcess) await(t *testing.T, event <-chan struct{}) {
	t.Helper()
	select {
	case <-event:
	case <-p.exited:
		if event != p.exited {
			require.FailNow(t, "the process has exited", p.log.tail())
		}
	case <-time.After(moveTimeout):
		require.FailNow(t, "the process does not start or stop", p.log.tail())
	}
}

// callNewInterface makes a running member call an interface, and waits for the first answer.
func (f *callingFleet) callNewInterface(t *testing.T, caller, provider *fleetMember, name string) {
	t.Helper()
	f.mu.Lock()
	f.awaited = name
	f.mu.Unlock()
	began := time.Now()
	caller.calls = append(caller.calls, name)
	_, err := fmt.Fprintln(caller.process.targets, name)
	require.NoError(t, err)
	f.awaitAnswer(t, caller, provider, name)
	t.Logf("the new interface %s was called from the other side after %v", name, time.Since(began).Round(time.Second/10))
}

func (f *callingFleet) awaitAnswer(t *testing.T, caller, provider *fleetMember, target string) {
	t.Helper()
	call := answeredCall{caller.process.port, target, provider.process.port}
	f.mu.Lock()
	before := f.answered[call]
	f.mu.Unlock()
	eventually(t, moveTimeout, func() error {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.answered[call] == before {
			return fmt.Errorf("%s does not reach %s: %+v\n%s", caller.service, provider.service, call, caller.process.log.tail())
		}
		return nil
	})
}

// awaitCallers waits until each caller of the providers has had another answer from each of them.
func (f *callingFleet) awaitCallers(t *testing.T, providers ...*fleetMember) {
	t.Helper()
	for _, provider := range providers {
		for _, caller := range f.members {
			for _, target := range caller.calls {
				if slices.Contains(provider.offers, target) {
					f.awaitAnswer(t, caller, provider, target)
				}
			}
		}
	}
}

// takeCounts returns the results of all calls since its last call.
func (f *callingFleet) takeCounts() (answered int, failures []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, count := range f.answered {
		answered += count
	}
	clear(f.answered)
	failures, f.failures = f.failures, nil
	return answered, failures
}
