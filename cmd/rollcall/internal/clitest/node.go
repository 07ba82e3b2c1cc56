package clitest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/account"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/internal/testing/nodetest"
	"rollcall/internal/testing/providertest"
	"rollcall/server"
)

// User is the administrator that [Start] creates.
const User = "root"

// Node is a standalone node in the process of a test.
type Node struct {
	*server.Node
	DataDir string
	Token   string        // of [User]; empty: the node has no users
	Admin   *admin.Client // with Token, or else with the token of the operator
}

// Start starts a node that serves nobody without credentials, and returns it with a shell whose commands call it as [User].
// A command that forgets its token therefore fails.
func Start(t *testing.T, edits ...func(*server.Config)) (Shell, *Node) {
	t.Helper()
	closed := func(cfg *server.Config) { cfg.Anonymous = "none" }
	n := StartWithoutUsers(t, append([]func(*server.Config){closed}, edits...)...)
	require.NoError(t, n.Admin.AddUser(t.Context(), User, "", "", []string{account.RoleAdmin}, true))
	token, err := n.Admin.AddSecret(t.Context(), User)
	require.NoError(t, err)
	n.Token, n.Admin = token, n.Admin.WithToken(token)
	return New(t).With("ROLLCALL_SERVER", n.HTTPAddr()).With("ROLLCALL_TOKEN", token), n
}

// StartWithoutUsers starts a node with the default settings, as after an installation.
func StartWithoutUsers(t *testing.T, edits ...func(*server.Config)) *Node {
	t.Helper()
	cfg := server.DefaultConfig()
	cfg.DataDir, cfg.Bind, cfg.Port = t.TempDir(), "127.0.0.1", 0
	for _, edit := range edits {
		edit(&cfg)
	}
	require.NoError(t, nodetest.CheckBind(cfg.Bind))
	n, err := server.New(cfg, "test", problem.NewReporter(nil))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close()) })
	require.NoError(t, n.Start())
	Eventually(t, func() bool { return n.Ready() == nil })
	admin, err := admin.New(n.HTTPAddr(), "", "test")
	require.NoError(t, err)
	return &Node{Node: n, DataDir: cfg.DataDir, Admin: admin.WithToken(server.OperatorToken(cfg.DataDir, n.HTTPAddr()))}
}

// SilentServer returns the address of a port that accepts connections and never answers.
func SilentServer(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

// MockNode starts a server that passes for a node, and returns its address. The handler gets all other requests.
func MockNode(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	routes := http.NewServeMux()
	routes.Handle("/", handler)
	routes.HandleFunc(endpoint.Prove.FullPath(), func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(api.Proof{Address: r.Host})
	})
	s := httptest.NewServer(routes)
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// StoppedServer returns the address of a server that has stopped.
func StoppedServer() string {
	s := httptest.NewServer(http.NotFoundHandler())
	s.Close()
	return s.Listener.Addr().String()
}

// WithSDKPorts is an edit for [Start] that puts the gRPC port where an SDK expects it, 1000 above the main port.
func WithSDKPorts(t *testing.T) func(*server.Config) {
	t.Helper()
	isFree := func(port int) bool {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", port))
		return err == nil && l.Close() == nil
	}
	return func(cfg *server.Config) {
		for cfg.Port == 0 || !isFree(cfg.Port) || !isFree(cfg.Port+1000) {
			cfg.Port = 11000 + rand.IntN(8000) // below the ports that the system assigns
		}
	}
}

// WithProviders is an edit for [Start] that adds identity providers, with the settings of package providertest.
func WithProviders(t *testing.T, settings ...string) func(*server.Config) {
	t.Helper()
	return func(cfg *server.Config) { cfg.ProvidersFile = providertest.File(t, settings...) }
}
