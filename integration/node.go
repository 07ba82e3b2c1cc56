package integration

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/system/socket"
	"rollcall/internal/testing/nodetest"
	"rollcall/internal/testing/program"
	"rollcall/internal/testing/simulation"
)

// The limits for the process of a node.
const (
	ReadyTimeout = 60 * time.Second
	StopTimeout  = 30 * time.Second
	logTail      = 24 << 10 // bytes of a node's output that a failed test prints
)

// build is the server's binary, built once per process.
type build struct {
	once sync.Once
	dir  string // "" when nothing was built
	path string
	err  error
}

//nolint:gochecknoglobals // one build per test process
var binary build

// Binary returns the path of the server under test. It builds the server unless ROLLCALL_BINARY is set.
func Binary() (string, error) {
	binary.once.Do(func() { binary.err = binary.make() })
	return binary.path, binary.err
}

func (b *build) make() error {
	if b.path = os.Getenv("ROLLCALL_BINARY"); b.path != "" {
		return nil
	}
	module, err := ModuleDir()
	if err != nil {
		return err
	}
	if b.dir, err = os.MkdirTemp("", "rollcall-build-"); err != nil {
		return err
	}
	b.path = filepath.Join(b.dir, "rollcall")
	args, cgo := []string{"build", "-o", b.path}, "CGO_ENABLED=0"
	if raceDetector() {
		args, cgo = append(args, "-race"), "CGO_ENABLED=1"                       // the race detector links C
		args = append(args, "-gcflags=golang.org/x/crypto/blowfish=-race=false") // or each password takes seconds
	}
	cmd := exec.CommandContext(context.Background(), "go", append(args, "./cmd/rollcall")...)
	cmd.Dir = module
	cmd.Env = append(os.Environ(), cgo)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build rollcall: %w\n%s", err, out)
	}
	return nil
}

// raceDetector reports whether nodes are built with the race detector.
func raceDetector() bool { return os.Getenv("ROLLCALL_RACE") == "1" }

// ModuleDir finds the server's module: the first directory above the working
// directory that holds cmd/rollcall.
func ModuleDir() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for {
		if info, err := os.Stat(filepath.Join(dir, "cmd", "rollcall")); err == nil && info.IsDir() {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", errors.New("no directory cmd/rollcall above the working directory")
		}
		dir = parent
	}
}

// RemoveBinary removes the built binary; call it after the last test.
func RemoveBinary() {
	if binary.dir != "" {
		_ = os.RemoveAll(binary.dir)
	}
}

// Option changes how a node is started.
type Option func(*Node)

// WithArgs adds flags to the command line, after those that the harness sets.
func WithArgs(args ...string) Option {
	return func(n *Node) { n.Args = append(n.Args, args...) }
}

// WithEnv adds KEY=VALUE pairs to the environment of the process.
func WithEnv(pairs ...string) Option {
	return func(n *Node) { n.Env = append(n.Env, pairs...) }
}

// WithProgram starts another binary than the one under test.
func WithProgram(path string) Option {
	return func(n *Node) { n.Program = path }
}

// WithoutSecret lets others on this machine join the node.
func WithoutSecret() Option {
	return func(n *Node) { n.NoSecret = true }
}

// WithSecret gives the node a secret file with this content, instead of the secret that all others share.
func WithSecret(content string) Option {
	return func(n *Node) { n.Secret = content }
}

// WithDataDir keeps the node's data in dir instead of a temporary folder.
func WithDataDir(dir string) Option {
	return func(n *Node) { n.dataDir = dir }
}

// Node is one server process, from the outside.
type Node struct {
	Name     string // in a cluster
	Letter   string // that its name begins with; empty: n
	Host     string // its address
	Port     int
	joins    string       // name or address where others look for it; empty: host
	Netns    string       // the network namespace that it runs in; empty: that of the test
	prepare  func() error // makes the namespace
	Program  string       // the server's binary; empty: the one under test
	NoSecret bool         // it has no secret
	Secret   string       // content of its secret file; empty: commonSecret
	dataDir  string
	Args     []string
	Env      []string
	log      LogBuffer
	HTTP     *http.Client

	mu   sync.Mutex
	last *process // nil before the first start
}

// StartNode starts a node and returns when it is ready. When the test ends the
// process is killed, and its output is printed if the test failed.
func StartNode(tb testing.TB, options ...Option) *Node {
	tb.Helper()
	admit(tb, 1)
	n, err := NewNode(append([]Option{WithDataDir(filepath.Join(tb.TempDir(), "data"))}, options...)...)
	require.NoError(tb, err)
	tb.Cleanup(func() {
		n.Close()
		if tb.Failed() {
			tb.Logf("output of the node on port %d:\n%s", n.Port, n.log.Tail())
		}
		if report := n.Trouble(); report != "" {
			tb.Errorf("node on port %d:\n%s", n.Port, report)
		}
	})
	require.NoError(tb, n.start())
	return n
}

// NewNode returns a node that has not been started, for callers without a test;
// they call Start and Close themselves.
func NewNode(options ...Option) (*Node, error) {
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	n := &Node{Host: "127.0.0.1", Port: port, HTTP: newHTTPClient()}
	for _, o := range options {
		o(n)
	}
	if n.dataDir == "" {
		return nil, errors.New("a node needs a data directory")
	}
	if n.prepare != nil && !simulation.Active() {
		if err := n.prepare(); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// NodeAt returns a running node that this package did not start, with gRPC at port + 1000.
// It cannot be stopped or started.
func NodeAt(host string, port int) *Node {
	return &Node{Host: host, Port: port, HTTP: newHTTPClient()}
}

// newHTTPClient drops idle connections before a node does, which is after 10 s for one that was never used. A POST that
// crosses the node's close is not repeated.
func newHTTPClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: socket.Dial, MaxIdleConnsPerHost: 64, IdleConnTimeout: 5 * time.Second}}
}

// Ready reports whether /readyz answers 200. After a crash lists are shown some seconds later.
func (n *Node) Ready() bool {
	return n.StatusOf(context.Background(), "http://"+n.Addr()+"/readyz") == http.StatusOK
}

// Start starts the process and waits until it is ready and shows lists.
func (n *Node) Start() error { return n.start() }

// Addr is the HTTP address, host:port.
func (n *Node) Addr() string { return net.JoinHostPort(n.Host, strconv.Itoa(n.Port)) }

// GRPCAddr is the address of the gRPC port for SDKs.
func (n *Node) GRPCAddr() string { return net.JoinHostPort(n.Host, strconv.Itoa(n.GRPCPort())) }

// HTTPPort is the main port.
func (n *Node) HTTPPort() int { return n.Port }

// GRPCPort is the port for SDKs that speak gRPC.
func (n *Node) GRPCPort() int { return n.Port + 1000 }

// DataDir is the folder given to --data-dir.
func (n *Node) DataDir() string { return n.dataDir }

// PID returns the id of the running process.
func (n *Node) PID() (int, error) {
	p, err := n.process()
	if err != nil {
		return 0, err
	}
	return p.cmd.Process.Pid, nil
}

// Cmd returns the command of the last process.
func (n *Node) Cmd() *exec.Cmd {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.last.cmd
}

// LogTail returns the end of the output.
func (n *Node) LogTail() string { return n.log.Tail() }

// Logs returns the output of the process, of all its runs.
func (n *Node) Logs() string { return n.log.String() }

// Trouble returns the part of the output that reports a data race or a crash, or
// "".
func (n *Node) Trouble() string {
	out := n.log.String()
	for _, mark := range []string{"WARNING: DATA RACE", "\npanic: ", "\nfatal error: "} {
		if at := strings.Index("\n"+out, mark); at >= 0 {
			part := ("\n" + out)[at:]
			return part[:min(len(part), logTail)]
		}
	}
	return ""
}

// Running reports whether the process is alive.
func (n *Node) Running() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.runningLocked()
}

func (n *Node) runningLocked() bool {
	if n.last == nil {
		return false
	}
	select {
	case <-n.last.exited:
		return false
	default:
		return true
	}
}

// Stop sends SIGTERM and requires that the process ends by itself with exit code
// 0. It returns how long that took.
func (n *Node) Stop(tb testing.TB) time.Duration {
	tb.Helper()
	began := time.Now()
	code, err := n.Terminate()
	require.NoError(tb, err)
	require.Zero(tb, code, "exit code after SIGTERM\n%s", n.log.Tail())
	return time.Since(began)
}

// Terminate sends SIGTERM, waits for the end and returns the exit code. A process
// that has not ended within 30 s is killed and reported as an error.
func (n *Node) Terminate() (int, error) {
	p, err := n.process()
	if err != nil {
		return 0, err
	}
	if err := p.signal(syscall.SIGTERM); err != nil {
		return 0, fmt.Errorf("terminate the node: %w", err)
	}
	select {
	case <-p.exited:
		return p.code, nil
	case <-time.After(StopTimeout):
		n.Close()
		return 0, fmt.Errorf("the node did not end within %s of SIGTERM", StopTimeout)
	}
}

// Kill sends SIGKILL and waits for the end.
func (n *Node) Kill(tb testing.TB) {
	tb.Helper()
	p, err := n.process()
	require.NoError(tb, err)
	n.Signal(tb, syscall.SIGKILL)
	<-p.exited
}

// Restart starts the node again on the same ports and data folder, and returns
// when it is ready. A process that still runs is stopped first, gracefully.
func (n *Node) Restart(tb testing.TB) {
	tb.Helper()
	if n.Running() {
		n.Stop(tb)
	}
	require.NoError(tb, n.start())
}

// Pause stops the process with SIGSTOP: its sockets stay open and answer nothing. A simulation freezes only
// the sockets and the ticks of distro, so the node's other timers keep running.
func (n *Node) Pause(tb testing.TB) {
	tb.Helper()
	n.Signal(tb, syscall.SIGSTOP)
}

// Resume continues a paused process.
func (n *Node) Resume(tb testing.TB) {
	tb.Helper()
	n.Signal(tb, syscall.SIGCONT)
}

// Close kills the process if it runs. It may be called at any time.
func (n *Node) Close() {
	if p, err := n.process(); err == nil {
		_ = p.signal(syscall.SIGKILL)
		<-p.exited
	}
}

func (n *Node) process() (*process, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.runningLocked() {
		return nil, errors.New("the node is not running")
	}
	return n.last, nil
}

// Signal sends a signal to the running process.
func (n *Node) Signal(tb testing.TB, sig syscall.Signal) {
	tb.Helper()
	p, err := n.process()
	require.NoError(tb, err)
	require.NoError(tb, p.signal(sig))
}

func (n *Node) start() error {
	exited, err := n.launch()
	if err != nil {
		return err
	}
	return n.waitReady(exited)
}

// Launch starts the process and does not wait until it is ready.
func (n *Node) Launch() error {
	_, err := n.launch()
	return err
}

// AwaitReady waits until a node is ready after [Node.Launch].
func (n *Node) AwaitReady() error {
	p, err := n.process()
	if err != nil {
		return err
	}
	return n.waitReady(p.exited)
}

func (n *Node) launch() (exited chan struct{}, err error) {
	args := append([]string{
		"server", "--port", strconv.Itoa(n.Port), "--data-dir", n.dataDir, "--bind", n.Host,
	}, n.anonymous()...)
	args = append(args, n.Args...)
	if n.Netns == "" {
		if err := nodetest.CheckBind(bindOf(args)); err != nil {
			return nil, err
		}
	}
	if !n.NoSecret {
		if err := os.WriteFile(n.SecretFile(), []byte(cmp.Or(n.Secret, CommonSecret())), 0o600); err != nil {
			return nil, err
		}
		args = append(args, "--secret-file", n.SecretFile())
	}
	start := n.execute
	if simulation.Active() {
		start = n.simulate
	}
	p, err := start(args)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	n.last = p
	n.mu.Unlock()
	n.HTTP.CloseIdleConnections() // those to the former process
	return p.exited, nil
}

// bindOf returns the value of the last --bind, which overrides the others, the environment and the settings file.
func bindOf(args []string) (bind string) {
	for k, arg := range args {
		if value, found := strings.CutPrefix(arg, "--bind="); found {
			bind = value
		}
		if k > 0 && args[k-1] == "--bind" {
			bind = arg
		}
	}
	return bind
}

// OperatorToken returns the token with which the operator of the node's machine may do everything; empty:
// the node has none.
func (n *Node) OperatorToken() string {
	token, err := os.ReadFile(filepath.Join(n.dataDir, "operator-token"))
	if n.dataDir == "" || err != nil {
		return ""
	}
	return string(token)
}

// anonymous returns the flags for clients without a login on other hosts, which those of a network are.
func (n *Node) anonymous() []string {
	if n.Netns == "" {
		return nil
	}
	return []string{"--anonymous", "write", "--anonymous-from", "0.0.0.0/0"}
}

// SecretFile returns the path given to --secret-file.
func (n *Node) SecretFile() string { return n.dataDir + ".secret" }

// CommonSecret returns the secret of all clusters of this process.
func CommonSecret() string {
	b := sha256.Sum256(fmt.Append(nil, "a secret for the tests of process ", os.Getpid()))
	return base64.StdEncoding.EncodeToString(b[:])
}

// CleanEnv returns the environment without variables that configure a node or the tests.
func CleanEnv() []string {
	var env []string
	for _, pair := range os.Environ() {
		if !strings.HasPrefix(pair, "ROLLCALL_") {
			env = append(env, pair)
		}
	}
	return env
}

func (n *Node) waitReady(exited <-chan struct{}) error {
	ctx, cancel := context.WithTimeout(context.Background(), ReadyTimeout)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if status, text := n.Get(ctx, "http://"+n.Addr()+"/readyz"); status == http.StatusOK &&
			!strings.Contains(text, "after a crash") {
			return nil
		}
		select {
		case <-exited:
			return fmt.Errorf("the node ended while it was starting\n%s", n.log.Tail())
		case <-ctx.Done():
			return fmt.Errorf("the node was not ready within %s\n%s", ReadyTimeout, n.log.Tail())
		case <-tick.C:
		}
	}
}

// StatusOf returns the status of a GET, or 0 when there is no answer.
func (n *Node) StatusOf(ctx context.Context, url string) int {
	status, _ := n.Get(ctx, url)
	return status
}

// Get returns the status and the body of a GET; the status is 0 when there is no answer.
func (n *Node) Get(ctx context.Context, url string) (status int, text string) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0, ""
	}
	resp, err := n.HTTP.Do(req)
	if err != nil {
		return 0, ""
	}
	defer func() { _ = resp.Body.Close() }()
	b, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(b)
}

// LogBuffer collects the output of a process and of its later runs.
type LogBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *LogBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *LogBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// Tail returns as much of the end of the output as a failed test prints.
func (b *LogBuffer) Tail() string {
	s := b.String()
	if len(s) > logTail {
		return "..." + s[len(s)-logTail:]
	}
	return s
}

// Tool runs the command line tool against the node, and returns its output and exit code.
func (n *Node) Tool(tb testing.TB, args ...string) (stdout, stderr string, code int) {
	tb.Helper()
	args, token := append(args, "--server", n.Addr()), "ROLLCALL_TOKEN="+n.OperatorToken()
	var out, errs LogBuffer
	if simulation.Active() {
		call := program.Call{Args: args, Env: []string{token}, Home: os.TempDir(), Out: &out, Err: &errs}
		code = program.Run(context.Background(), call)
		return out.String(), errs.String(), code
	}
	path, err := Binary()
	require.NoError(tb, err)
	cmd := exec.CommandContext(context.Background(), path, args...)
	cmd.Env = append(CleanEnv(), token)
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil {
		var exit *exec.ExitError
		require.ErrorAs(tb, err, &exit)
	}
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}

// RequireTool is Tool for a command that must succeed; it returns its output.
func (n *Node) RequireTool(tb testing.TB, args ...string) string {
	tb.Helper()
	stdout, stderr, code := n.Tool(tb, args...)
	require.Zero(tb, code, "%v: %s%s", args, stdout, stderr)
	return stdout
}

// ExitCode returns the code that the last process ended with; it must have ended.
func (n *Node) ExitCode(tb testing.TB) int {
	tb.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	require.False(tb, n.runningLocked(), "the node runs")
	return n.last.code
}
