package gate

import (
	"crypto/x509"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	"rollcall/integration"
	"rollcall/naming"
)

// cluster is a running cluster with something of every kind in it, so that each list has an element
// and each metric a sample.
type cluster struct {
	*integration.Cluster
	program
	backup   string // a file
	instance string // an address in the service
	proposal string // its ID
}

const (
	service = "shop"
	dataID  = "shop.yaml"
)

// startCluster starts and fills a cluster. It adds what only the filling shows to seen.
func startCluster(tb testing.TB, p program, source string, seen entries) *cluster {
	tb.Helper()
	cert, key := writeCertificate(tb)
	c := &cluster{
		Cluster: integration.StartCluster(tb, 3, integration.WithProgram(p.path), integration.WithArgs(
			"--tls-cert", cert, "--tls-key", key, "--push-udp-ack", "100ms",
			"--backup-dir", tb.TempDir(), "--webhooks-file", writeWebhooks(tb),
			"--override-expiry", "1h", "--empty-service-expiry", "1h", // building the SDK's program can take minutes
			"--limit-namespaces", "1", "--dns", "127.0.0.1:0", "--dns-namespaces", "public")),
		program: p, backup: filepath.Join(tb.TempDir(), "backup"),
	}
	n := c.Nodes[0]
	do := func(method, path string, p integration.Params) string {
		r := n.Do(tb, method, path, p)
		require.Equal(tb, http.StatusOK, r.Status, "%s %s: %s", method, path, r.Body)
		return r.Body
	}

	// A subscriber that acknowledges pushes and one that does not, an instance that is up and one that goes down.
	caller := integration.Connect(tb, n.GRPCAddr(), integration.WithLogin(n.OperatorToken()))
	caller.Subscribe(tb, integration.Service{Namespace: "public", Group: "DEFAULT_GROUP", Name: service}, "")
	integration.ListenUDP(tb, false).Subscribe(tb, n, integration.Params{"serviceName": service})
	target := httptest.NewServer(http.NotFoundHandler())
	tb.Cleanup(target.Close)
	c.instance = target.Listener.Addr().String()
	ip, port, err := net.SplitHostPort(c.instance)
	require.NoError(tb, err)
	for _, name := range []string{"up", "down"} {
		do("POST", "/nacos/v1/ns/instance", integration.Params{
			"serviceName": service, "clusterName": name, "ip": ip, "port": port, "ephemeral": "false", "metadata": `{"zone":"a"}`,
		})
	}
	do("PUT", "/nacos/v1/ns/cluster", integration.Params{
		"serviceName": service, "clusterName": "down", "checkPort": "80", "useInstancePort4Check": "true",
		"healthChecker": `{"type":"HTTP","path":"/","interval":"500ms","fall":1}`,
	})

	do("PUT", "/nacos/v1/ns/instance", integration.Params{ // an override
		"serviceName": service, "clusterName": "up", "ip": ip, "port": port, "ephemeral": "false", "weight": "2",
	})

	// A service that has a caller and has lost its instance.
	const retired = "retired"
	last := integration.Params{"serviceName": retired, "ip": ip, "port": port}
	do("POST", "/nacos/v1/ns/instance", last)
	caller.Subscribe(tb, integration.Service{Namespace: "public", Group: "DEFAULT_GROUP", Name: retired}, "")
	do("DELETE", "/nacos/v1/ns/instance", last)

	n.AddUser(tb, "anna", "writer")
	do("PUT", "/rollcall/v1/roles/team", integration.Params{"resource": "public:*:*", "action": "r"})
	seen.addJSON("POST /rollcall/v1/secrets", do("POST", "/rollcall/v1/secrets", integration.Params{"username": "anna"}))
	for _, content := range []string{"a: 1", "a: 2"} {
		do("POST", "/nacos/v1/cs/configs", integration.Params{"dataId": dataID, "group": "DEFAULT_GROUP", "content": content})
	}
	do("POST", "/nacos/v1/cs/configs", integration.Params{"dataId": dataID, "group": "DEFAULT_GROUP", "content": "a: [", "tag": "blue"})
	n.Do(tb, "GET", "/nacos/v1/ns/instance/list", integration.Params{"serviceName": service}, integration.WithoutLogin()) // is refused

	seen.addMetrics(tb, sdkMetrics(tb, source, n))
	c.proposal = propose(tb, n)
	seen.addRoutes(tb, do("GET", "/openapi.yaml", nil))
	c.addOutput(tb, seen, "snapshot save", c.backup)
	c.addVariables(tb, seen)
	return c
}

// writeWebhooks starts a receiver, and returns a file with its webhook.
func writeWebhooks(tb testing.TB) string {
	tb.Helper()
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte("ok"))
	}))
	tb.Cleanup(receiver.Close)
	address, file := filepath.Join(tb.TempDir(), "url"), filepath.Join(tb.TempDir(), "webhooks.yaml")
	require.NoError(tb, os.WriteFile(address, []byte(receiver.URL), 0o600))
	require.NoError(tb, os.WriteFile(file, []byte("chat:\n  type: slack\n  url-file: "+address+"\n"), 0o600))
	return file
}

// propose turns approval on, and returns the ID of an open proposal.
func propose(tb testing.TB, n *integration.Node) string {
	tb.Helper()
	n.RequireTool(tb, "namespace", "set", "public", "--approvers", "ROLE_ADMIN")
	author, err := client.NewAdmin(n.Addr(), n.AddApplication(tb, "author", "writer"), "gate")
	require.NoError(tb, err)
	change := api.ConfigChange{Content: new("a: 3"), ConfigWrite: api.ConfigWrite{Propose: true, Note: "tuning"}}
	changed, err := author.ChangeConfig(tb.Context(), naming.ServiceKey{Group: naming.DefaultGroup, Name: dataID}, change)
	require.NoError(tb, err)
	return changed.Proposal
}

// writeCertificate saves the certificate of package httptest.
func writeCertificate(tb testing.TB) (certFile, keyFile string) {
	tb.Helper()
	s := httptest.NewTLSServer(http.NotFoundHandler())
	s.Close()
	key, err := x509.MarshalPKCS8PrivateKey(s.TLS.Certificates[0].PrivateKey)
	require.NoError(tb, err)
	write := func(kind string, der []byte) string {
		path := filepath.Join(tb.TempDir(), "pem")
		require.NoError(tb, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
		return path
	}
	return write("CERTIFICATE", s.Certificate().Raw), write("PRIVATE KEY", key)
}

// sdkMetrics returns the metrics of the SDK in a source tree.
func sdkMetrics(tb testing.TB, source string, n *integration.Node) string {
	tb.Helper()
	main, err := filepath.Abs(filepath.Join("testdata", "sdkmetrics", "main.go"))
	require.NoError(tb, err)
	var stderr strings.Builder
	cmd := exec.CommandContext(tb.Context(), "go", "run", main, n.Addr(), n.OperatorToken())
	cmd.Dir, cmd.Stderr = source, &stderr
	out, err := cmd.Output()
	if err != nil { // the comparison of the Go API says why
		tb.Errorf("a program with the SDK does not work: %v\n%s", err, &stderr)
	}
	return string(out)
}

// addVariables adds the variables that are no settings of a server, if they have their effect.
func (c *cluster) addVariables(tb testing.TB, seen entries) {
	tb.Helper()
	n, absent := c.Nodes[0], filepath.Join(c.home, "absent")
	users := []string{"user", "list", "--server", n.Addr()}
	cert, _ := writeCertificate(tb)
	token := filepath.Join(c.home, "token")
	require.NoError(tb, os.WriteFile(token, []byte(n.OperatorToken()), 0o600))
	for name, value := range map[string]string{
		"ROLLCALL_TOKEN": n.OperatorToken(), "ROLLCALL_TOKEN_FILE": token, "ROLLCALL_DATA_DIR": n.DataDir(),
	} {
		if _, _, ok := c.run(tb, []string{name + "=" + value}, users...); ok {
			seen.add("variable", name)
		}
	}
	for name, args := range map[string][]string{
		"ROLLCALL_CA": users, "ROLLCALL_CONTEXT": users, "ROLLCALL_CONFIG": {"config", "validate"},
		"ROLLCALL_CLIENT_CERT": users, "ROLLCALL_CLIENT_KEY": slices.Concat(users, []string{"--client-cert", cert}),
		"ROLLCALL_NAMESPACE": {"service", "list", "--server", n.Addr(), "--data-dir", n.DataDir()},
	} {
		if _, stderr, ok := c.run(tb, []string{name + "=" + absent}, args...); !ok && strings.Contains(stderr, absent) {
			seen.add("variable", name)
		}
	}
	// A command that ignored the variable would call whatever listens on the default port.
	const name = "ROLLCALL_SERVER"
	if help, _, _ := c.run(tb, nil, "healthcheck", "--help"); strings.Contains(help, name) {
		if _, _, ok := c.run(tb, []string{name + "=" + n.Addr()}, "healthcheck"); ok {
			seen.add("variable", name)
		}
	}
}
