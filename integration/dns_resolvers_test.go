//go:build linux && !race

package integration

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"
)

// dnsRecipe returns the block of docs/use/dns.md that begins with a text, after replacements. Its first name server is a
// node that never becomes ready, and its second one has an instance of orders at a port.
func dnsRecipe(t *testing.T, begin string, port int, replacements ...string) string {
	t.Helper()
	ready := StartNode(t, withDNS())
	Connect(t, ready.GRPCAddr()).Register(t, Service{Group: "DEFAULT_GROUP", Name: "orders"}, Instance("127.0.0.1", port)).OK(t)
	starting, err := NewNode(WithDataDir(filepath.Join(t.TempDir(), "data")), withDNS(),
		WithArgs("--bootstrap-expect", "3", "--join", "127.0.0.1:1"))
	require.NoError(t, err)
	require.NoError(t, starting.Launch())
	t.Cleanup(starting.Close)
	t.Cleanup(func() { require.True(t, starting.Running() && !starting.Ready(), starting.Logs()) })
	block := regexp.MustCompile("(?s)```[a-z]+\n(" + begin + ".*?)```").FindStringSubmatch(repositoryFile(t, "docs/use/dns.md"))
	require.NotNil(t, block)
	require.Contains(t, block[1], "127.0.0.1:8600 127.0.0.2:8600")
	replacements = append(replacements, "127.0.0.1:8600", dnsAddr(t, starting), "127.0.0.2:8600", awaitDNS(t, dnsAddr(t, ready)))
	return strings.NewReplacer(replacements...).Replace(block[1])
}

func TestDNS_CoreDNS_SkipsAStartingNode(t *testing.T) {
	long(t)
	t.Parallel()
	port, err := freePort()
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "Corefile")
	config := dnsRecipe(t, "rollcall:53", 80, "rollcall:53 {", fmt.Sprintf("rollcall:%d {\nbind 127.0.0.1", port))
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
	cmd := exec.CommandContext(t.Context(), "coredns", "-conf", file)
	cmd.SysProcAttr = childAttr()
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
	address := awaitDNS(t, fmt.Sprint("127.0.0.1:", port))

	for _, network := range []string{"udp", "tcp"} {
		for range 30 {
			m, _, err := (&dns.Client{Net: network, Timeout: dnsWait}).Exchange(new(dns.Msg).SetQuestion("orders.svc.rollcall.", dns.TypeA), address)
			require.NoError(t, err)
			require.Len(t, m.Answer, 1, "over %s: %v", network, m)
		}
	}
}

func TestDNS_Nginx_SkipsAStartingNode(t *testing.T) {
	long(t)
	t.Parallel()
	backend := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(backend.Close)
	port := backend.Listener.Addr().(*net.TCPAddr).Port
	server := dnsRecipe(t, "server", port, "127.0.0.1:8001", "18848", "8080", strconv.Itoa(port))
	proxy := startNginx(t, "events {}\nhttp {\naccess_log off;\n"+server+"}\n")

	for range 4 {
		ctx, cancel := context.WithTimeout(t.Context(), dnsWait)
		t.Cleanup(cancel)
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+proxy.Addr(), nil)
		require.NoError(t, err)
		began := time.Now()
		response, err := proxy.http.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, http.StatusOK, response.StatusCode)
		t.Log("the request took", time.Since(began))
		pause(t, 2*time.Second) // until nginx has dropped the answer
	}
}
