package deploy_test

import (
	"crypto/x509"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/internal/system/socket"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
	"rollcall/server"
)

// metricsOf returns the metrics of an expression. Each has a matcher for the job.
func metricsOf(expr string) []string {
	return submatches(`\b((?:rollcall|process|go|nacos)_\w+|up\b|\w+\{)`, expr)
}

// labelsOf returns the labels that a query matches, groups by or shows.
func labelsOf(q query) []string {
	groups := strings.Join(submatches(`\b(?:by|on|without|ignoring) \(([^)]*)\)`, q.expr), " ")
	return slices.Concat(submatches(`(\w+)`, groups), submatches(`(\w+)[=!]~?=?"`, q.expr),
		submatches(`\$labels\.(\w+)`, q.text), submatches(`\{\{(\w+)\}\}`, q.text))
}

func submatches(pattern, text string) (all []string) {
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, strings.TrimSuffix(m[1], "{"))
	}
	return all
}

// missing describes each metric and label of the queries that a scrape does not have.
func missing(queries []query, scrape string) (faults []string) {
	labels := map[string][]string{"up": nil}
	for _, m := range regexp.MustCompile(`(?m)^(\w+)(\S*) `).FindAllStringSubmatch(scrape, -1) {
		labels[m[1]] = append(labels[m[1]], submatches(`(\w+)="`, m[2])...)
	}
	for _, q := range queries {
		known := []string{"job", "instance"} // from Prometheus
		for _, metric := range metricsOf(q.expr) {
			own, ok := labels[metric]
			if !ok {
				faults = append(faults, q.name+": no metric "+metric)
			}
			known = append(known, own...)
		}
		for _, label := range labelsOf(q) {
			// Prometheus renames a label that the target has too.
			if !slices.Contains(known, strings.TrimPrefix(label, "exported_")) {
				faults = append(faults, q.name+": no label "+label)
			}
		}
	}
	return faults
}

func TestMissing_FindsMetricsAndLabels(t *testing.T) {
	require.Equal(t, []string{"a: no metric rollcall_b", "a: no metric other", "a: no label by", "a: no label match", "a: no label summary", "a: no label legend"},
		missing([]query{{"a", `sum by (peer, by) (rollcall_a{match=~"x"} + rollcall_b + other{job="x"})`, "{{ $labels.summary }} {{legend}} {{peer}}"}},
			"rollcall_a{peer=\"n1\"} 1\nrollcall_c{legend=\"x\"} 1\n"))
}

func TestMetrics_OfAlertsAndDashboardExist(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		queries := dashboardQueries(t)
		for _, r := range rules(t) {
			queries = append(queries, query{r.Alert, r.Expr, r.Annotations["summary"] + r.Annotations["description"]})
		}
		nodes := startPair(t)
		use(t, nodes[0])
		var faults []string
		require.Eventually(t, func() bool {
			faults = missing(queries, get(t, nodes[0], "/metrics")+get(t, nodes[1], "/metrics"))
			return len(faults) == 0
		}, time.Minute, 100*time.Millisecond, "%v", &faults)
	})
}

// startPair returns two ready nodes of one simulated cluster.
func startPair(t *testing.T) (nodes []*server.Node) {
	t.Helper()
	const network = "127.0.1."
	certificate := writeCertificate(t)
	for _, k := range []string{"1", "2"} {
		cfg := server.DefaultConfig()
		cfg.Node, cfg.DataDir, cfg.Bind, cfg.Port = "n"+k, t.TempDir(), network+k, 18848
		cfg.BootstrapExpect, cfg.Join, cfg.ShutdownTimeout = 2, network+"1:17847,"+network+"2:17847", time.Second
		cfg.Auth, cfg.TLSCert, cfg.TLSKey = "observe", certificate, certificate
		cfg.Limit.Services, cfg.Push.UDPAck = 1, 100*time.Millisecond
		n, err := server.New(cfg, "test", problem.NewReporter(nil))
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, n.Close()) })
		require.NoError(t, n.Start())
		nodes = append(nodes, n)
	}
	require.Eventually(t, func() bool { return nodes[0].Ready() == nil && nodes[1].Ready() == nil }, time.Minute, 20*time.Millisecond)
	return nodes
}

// writeCertificate returns the path of a PEM file with a certificate and its key.
func writeCertificate(t *testing.T) string {
	t.Helper()
	source := httptest.NewTLSServer(nil)
	defer source.Close()
	key, err := x509.MarshalPKCS8PrivateKey(source.TLS.Certificates[0].PrivateKey)
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "node.pem")
	require.NoError(t, os.WriteFile(path, append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: source.Certificate().Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...), 0o600))
	return path
}

// use causes the events without which some metrics have no series: pushes that are acknowledged
// and others that are not, a reached limit, an unhealthy instance, a persistent write, and a request without permission.
func use(t *testing.T, n *server.Node) {
	t.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers = []string{n.HTTPAddr()}
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	orders := naming.ServiceKey{Name: "orders"}
	_, err = c.Subscribe(t.Context(), orders, naming.Filter{}, func(client.Change) {})
	require.NoError(t, err)

	silent, err := socket.ListenPacket("127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, silent.Close()) })
	_, port, err := net.SplitHostPort(silent.LocalAddr().String())
	require.NoError(t, err)
	get(t, n, "/nacos/v1/ns/instance/list?serviceName=orders&clientIP=127.0.0.1&udpPort="+port)

	// The first push of a subscription has no delay to measure.
	require.Eventually(t, func() bool {
		return strings.Contains(get(t, n, "/metrics"), `rollcall_push_acked_total{transport="grpc"} 1`)
	}, time.Minute, 20*time.Millisecond)
	require.NoError(t, c.Register(t.Context(), orders, naming.NewInstance("127.0.0.1", 8080)))
	call(t, n, http.MethodPost, "/nacos/v1/ns/instance?serviceName=orders&ip=127.0.0.1&port=8081&healthy=false")
	call(t, n, http.MethodPost, "/nacos/v1/cs/configs?dataId=a&group=b&content=c")
	get(t, n, "/rollcall/v1/users")
}

func get(t *testing.T, n *server.Node, path string) string {
	t.Helper()
	return call(t, n, http.MethodGet, path)
}

// call returns the body of the answer, whatever its status.
func call(t *testing.T, n *server.Node, method, path string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.HTTPAddr()+path, nil)
	require.NoError(t, err)
	request.Close = true
	request.Header.Set("User-Agent", "Nacos-Java-Client:v1.4.6") // one that takes pushes over UDP
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer func() { require.NoError(t, response.Body.Close()) }()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return string(body)
}
