package appconfig

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	. "rollcall/integration"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/system/pause"
	"rollcall/internal/system/socket"
	"rollcall/naming"
)

// The contents of a scene. Any other one is good too.
const (
	firstValue = "first"
	crashValue = "crash" // ends the process
	sickValue  = "sick"  // makes it fail its check
)

const (
	applicationPort = 8080
	restartDelay    = 5 * time.Second
)

// rolloutScene has three nodes, and applications that use the Go SDK, each at an address of its own.
type rolloutScene struct {
	*Stage
	t    *testing.T
	apps []*application

	reported string // the address that the SDKs of further applications report; empty: their own
}

// application is a supervised process. It registers a service, and listens to the configurations in files.
type application struct {
	ip, service string
	reported    string // instead of ip, unless it is empty
	files       []string

	mu      sync.Mutex
	values  map[string]string // by file
	had     map[string]bool   // every value that it has got
	runs    int
	current context.CancelFunc // ends the present run
	stopped bool
}

func simulateRollouts(t *testing.T, test func(*testing.T, *rolloutScene)) {
	t.Helper()
	SimulateStage(t, func(t *testing.T, stage *Stage) {
		stage.AwaitLeader(t)
		test(t, &rolloutScene{Stage: stage, t: t})
	})
}

// deploy starts the instances of a checked service. They report no name, as most applications do.
func (s *rolloutScene) deploy(service string, count int, files ...string) []*application {
	s.t.Helper()
	for _, file := range files {
		PublishConfig(s.t, s.N1, file, firstValue)
	}
	first := len(s.apps)
	for n := range count {
		a := &application{
			ip: fmt.Sprint("127.0.9.", first+n+1), service: service, files: files, had: make(map[string]bool),
			reported: s.reported,
		}
		s.apps = append(s.apps, a)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			a.supervise(s.t.Context(), s.servers(first+n))
		}()
		s.t.Cleanup(func() { <-ended })
	}
	AwaitAddresses(s.t, s.N1, service, count)
	s.N1.RequireTool(s.t, "checks", "set", service, "--type", "http")
	Pause(s.t, 20*time.Second) // new connections may still be restoring their listeners
	return s.apps[first:]
}

func (s *rolloutScene) servers(first int) (addresses []string) {
	for n := range s.Nodes {
		addresses = append(addresses, s.Nodes[(first+n)%len(s.Nodes)].Addr())
	}
	return addresses
}

func (a *application) supervise(ctx context.Context, servers []string) {
	for ctx.Err() == nil {
		running, end := context.WithCancel(ctx)
		a.mu.Lock()
		a.current = end
		a.values = make(map[string]string)
		a.runs++
		stopped := a.stopped
		a.mu.Unlock()
		if !stopped {
			_ = a.run(running, servers) // the next run tries again
		}
		end()
		pause.For(ctx, restartDelay)
	}
}

func (a *application) run(ctx context.Context, servers []string) error {
	cfg := client.DefaultConfig()
	cfg.Servers = servers
	cfg.Logger = slog.New(slog.DiscardHandler)
	sdk, err := client.New(clienthook.With(ctx, &clienthook.Hooks{Address: cmp.Or(a.reported, a.ip)}), cfg)
	if err != nil {
		return err
	}
	defer func() { _ = sdk.Close() }()
	for _, file := range a.files {
		if _, err := sdk.WatchConfig(ctx, client.ConfigKey{DataID: file}, func(c client.AppConfig) {
			a.configure(file, c.Content)
		}); err != nil {
			return err
		}
	}
	listener, err := socket.Listen(a.address())
	if err != nil {
		return err
	}
	server := &http.Server{Handler: a, ReadHeaderTimeout: time.Minute}
	defer func() { _ = server.Close() }()
	go func() { _ = server.Serve(listener) }()
	self := naming.NewInstance(a.ip, applicationPort)
	if err := sdk.Register(ctx, naming.ServiceKey{Name: a.service}, self); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

func (a *application) address() string { return fmt.Sprint(a.ip, ":", applicationPort) }

func (a *application) configure(file, value string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.values[file] = value
	a.had[value] = true
	if value == crashValue {
		a.current()
	}
}

// stop ends the process for good.
func (a *application) stop() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.stopped = true
	a.current()
}

func (a *application) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	if slices.ContainsFunc(a.files, func(file string) bool { return a.value(file) == sickValue }) {
		w.WriteHeader(http.StatusInternalServerError)
	}
}

func (a *application) value(file string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.values[file]
}

// reached returns the applications that have ever got a value.
func (s *rolloutScene) reached(value string) []*application {
	return slices.DeleteFunc(slices.Clone(s.apps), func(a *application) bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		return !a.had[value]
	})
}

func (s *rolloutScene) awaitValue(apps []*application, file, want string) {
	s.t.Helper()
	Eventually(s.t, 2*time.Minute, func() error {
		for _, a := range apps {
			if got := a.value(file); got != want {
				return fmt.Errorf("%s has %q in %s, want %q", a.ip, got, file, want)
			}
		}
		return nil
	})
}

// directory writes files, which are pairs of name and content.
func (s *rolloutScene) directory(files ...string) string {
	s.t.Helper()
	dir := s.t.TempDir()
	for pair := range slices.Chunk(files, 2) {
		require.NoError(s.t, os.WriteFile(filepath.Join(dir, pair[0]), []byte(pair[1]), 0o600))
	}
	return dir
}

// run runs a command of appconfig, and returns all its output.
func (s *rolloutScene) run(n *Node, args ...string) (output string, code int) {
	s.t.Helper()
	out, stderr, code := n.Tool(s.t, append([]string{"appconfig"}, args...)...)
	return out + stderr, code
}

func (s *rolloutScene) require(want int, args ...string) string {
	s.t.Helper()
	output, code := s.run(s.N2, args...)
	require.Equal(s.t, want, code, output)
	return output
}

func (s *rolloutScene) file(content string) string {
	return filepath.Join(s.directory("f", content), "f")
}

// begin starts the rollout of some files without following it. The ID is empty if it was refused.
func (s *rolloutScene) begin(n *Node, files ...string) (id, output string) {
	s.t.Helper()
	out, stderr, _ := n.Tool(s.t, "appconfig", "apply", s.directory(files...), "--rollout", "--wait=0",
		"--force-conflicts", "-o", "json")
	var result api.Imported
	_ = json.Unmarshal([]byte(out), &result) // a refusal may have none
	return result.Rollout, out + stderr
}

func (s *rolloutScene) mustBegin(files ...string) string {
	s.t.Helper()
	id, output := s.begin(s.N2, files...)
	require.NotEmpty(s.t, id, output)
	return id
}

// awaitRollout polls the running nodes until one shows a state of a rollout that fits.
func (s *rolloutScene) awaitRollout(id string, fits func(*api.Rollout) bool) (r api.Rollout) {
	s.t.Helper()
	Eventually(s.t, 25*time.Minute, func() error {
		Pause(s.t, 500*time.Millisecond)
		for _, n := range s.Running() {
			answer, err := n.TryRaw(http.MethodGet, "/rollcall/v1/config/rollout", "id="+id, "",
				WithHeader("Authorization", "Bearer "+n.OperatorToken()))
			r = api.Rollout{}
			if err == nil && json.Unmarshal([]byte(answer.Body), &r) == nil && r.ID == id && fits(&r) {
				return nil
			}
		}
		return fmt.Errorf("the rollout is %+v", r)
	})
	return r
}

func (s *rolloutScene) awaitEnd(id string) api.Rollout {
	s.t.Helper()
	return s.awaitRollout(id, (*api.Rollout).IsOver)
}

// awaitCanary returns the first recipient, once the time of its step runs.
func (s *rolloutScene) awaitCanary(id string) *application {
	s.t.Helper()
	r := s.awaitRollout(id, func(r *api.Rollout) bool { return r.LeftMs > 0 })
	return s.apps[slices.IndexFunc(s.apps, func(a *application) bool { return a.ip == r.Recipients[0].Address })]
}

func (s *rolloutScene) requireNoRelease() {
	s.t.Helper()
	Eventually(s.t, time.Minute, func() error {
		out, code := s.run(s.AwaitLeader(s.t), "gray", "list", "-o", "name")
		if code != 0 || strings.Contains(out, ".txt\n") {
			return fmt.Errorf("gray list prints %q", out)
		}
		return nil
	})
}
