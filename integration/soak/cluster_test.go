package soak

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/integration"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/testing/providertest"
	"rollcall/naming"
)

// patience bounds a round, and each call. It is long because the machine may be busy.
const patience = 45 * time.Second

// The users of the mix.
const application, person = "shop", "anna"

// node is a server, with the clients that stay connected to it for the whole run.
type node struct {
	*integration.Node
	name      string
	restarted bool        // now and then
	away      atomic.Bool // it is being restarted
	admin     *admin.Client
	resident  *client.Client
}

// cluster is what the rounds work with.
type cluster struct {
	nodes    []*node
	secret   string           // of application
	password string           // of person
	target   *httptest.Server // of the checks of persistent instances
	issuer   *providertest.Issuer
	site     *client.Client // of the node at the other end of the link
	serial   atomic.Int64

	reviewing sync.Mutex   // held by the round with the open proposal
	decided   seen[string] // the last decision that the webhook has got
}

// The harness reserves the port after the main port, and uses it only for UDP at 127.0.0.1.
func profileAddr(n *integration.Node) string { return "127.0.0.1:" + strconv.Itoa(n.HTTPPort()+1) }
func dnsAddr(n *integration.Node) string     { return "127.0.0.2:" + strconv.Itoa(n.HTTPPort()+1) }

// startCluster starts three nodes that require logins.
func startCluster(t *testing.T) *cluster {
	t.Helper()
	c := &cluster{target: httptest.NewServer(http.NotFoundHandler()), issuer: providertest.NewIssuer(t)}
	t.Cleanup(c.target.Close)
	started := integration.StartCluster(t, 3,
		integration.WithArgs("--anonymous", "none", "--token-ttl", "1m", "--appconfig-limit", "1", "--dns-namespaces", naming.DefaultNamespace),
		integration.WithArgs("--providers-file", providertest.File(t, c.issuer.Workloads(workloads))),
		integration.WithArgs("--webhooks-file", c.webhooksFile(t), "--backup-dir", t.TempDir()),
		integration.WithEnv("GODEBUG=memprofilerate=32768"), // the default is too coarse to explain a megabyte
		func(n *integration.Node) { integration.WithArgs("--pprof", profileAddr(n), "--dns", dnsAddr(n))(n) })
	first := started.Nodes[0]
	token := first.AddApplication(t, "operations", "ROLE_ADMIN")
	c.secret, c.password = first.AddApplication(t, application, "writer"), first.AddUser(t, person, "writer")
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for k, process := range started.Nodes {
		admin, err := admin.New(process.Addr(), token, "0")
		require.NoError(t, err)
		n := &node{Node: process, name: started.Name(process), restarted: k == 2, admin: admin}
		require.NoError(t, await(ctx, func() error {
			_, _, err := admin.Login(ctx, person, c.password)
			return err
		}))
		n.resident, err = c.connect(ctx, n, client.ModeGRPC, "resident")
		require.NoError(t, err)
		t.Cleanup(func() { _ = n.resident.Close() })
		c.nodes = append(c.nodes, n)
	}
	require.NoError(t, c.nodes[0].admin.Do(ctx, endpoint.Bind,
		api.BindingQuery{Role: "writer", Binding: api.Binding{Provider: workloads, Subject: "job-*"}}, nil))
	require.NoError(t, errorOf(c.nodes[0].admin.Call(ctx, endpoint.CreateNamespace,
		api.NamespaceQuery{Namespace: reviewed}, api.NamespaceChange{Approvers: new("writer")})))
	c.site = c.startLink(t, token)
	return c
}

// connect returns an SDK client that logs in with a password. Its name is also its label app.
func (c *cluster) connect(ctx context.Context, n *node, mode client.Mode, name string) (*client.Client, error) {
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.Mode, cfg.App, cfg.Labels = []string{n.Addr()}, mode, name, map[string]string{"Vipserver-Tag": name}
	cfg.Username, cfg.Password = person, c.password
	cfg.ConnectWait, cfg.ConnectTimeout, cfg.CallTimeout, cfg.HealthTimeout, cfg.CloseTimeout = patience, patience, patience, patience, patience
	return client.New(ctx, cfg)
}

// any returns a random node that is not being restarted.
func (c *cluster) any() *node {
	for {
		if n := c.nodes[rand.IntN(len(c.nodes))]; !n.away.Load() {
			return n
		}
	}
}

// name returns a new name. All of a kind have the same length.
func (c *cluster) name(kind string) string { return fmt.Sprintf("%s-%08d", kind, c.serial.Add(1)) }

// service returns a new key, of a service or a configuration.
func (c *cluster) service(kind string) naming.ServiceKey { return keyOf(c.name(kind)) }

func keyOf(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: name}
}

// instance returns an ephemeral instance with a new address, which nothing connects to.
func (c *cluster) instance() naming.Instance {
	k := c.serial.Add(1)
	i := naming.NewInstance(fmt.Sprintf("127.%d.%d.%d", 100+k/1e4%100, 100+k/100%100, 100+k%100), 8080)
	i.Metadata = map[string]string{"pod": c.name("pod")}
	return i
}

// call makes a request as the operator, and returns the body of a success.
func (n *node) call(method, path string, query url.Values, options ...integration.HTTPOption) (string, error) {
	response, err := n.TryRaw(method, path, query.Encode(), "", options...)
	if err == nil && response.Status >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s at %s: %d %s", method, path, n.name, response.Status, response.Body)
	}
	return response.Body, err
}

// restart ends the process and starts a new one.
func (n *node) restart(kill bool) error {
	n.away.Store(true)
	if kill {
		n.Close()
	} else if code, err := n.Terminate(); err != nil {
		return err
	} else if code != 0 {
		return fmt.Errorf("exit code %d after SIGTERM", code)
	}
	err := n.Start()
	n.away.Store(err != nil)
	return err
}

// await repeats a check until it passes or the context ends.
func await(ctx context.Context, check func() error) error {
	for wait := 50 * time.Millisecond; ; wait = min(2*wait, time.Second) {
		if err := check(); err == nil || !pause(ctx, wait) {
			return err
		}
	}
}

// pause returns false if the context ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// steps runs functions until one fails.
func steps(all ...func() error) error {
	for k, step := range all {
		if err := step(); err != nil {
			return fmt.Errorf("step %d: %w", k+1, err)
		}
	}
	return nil
}

// errorOf drops the result of a call.
func errorOf[T any](_ T, err error) error { return err }

// seen is the last value that a callback has got.
type seen[T comparable] struct{ last atomic.Pointer[T] }

func (s *seen[T]) set(value T) { s.last.Store(&value) }

// becomes returns a step that waits for a value.
func (s *seen[T]) becomes(ctx context.Context, want T) func() error {
	return func() error {
		return await(ctx, func() error {
			if got := s.last.Load(); got == nil || *got != want {
				return fmt.Errorf("the callback has not got %#v", want)
			}
			return nil
		})
	}
}
