//go:build linux && !race

package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// dnsRecipe returns the block of docs/use/dns.md that begins with a text, after replacements. Its first name server is a
// node that never becomes ready, and its second one has an instance of orders.
func dnsRecipe(t *testing.T, begin string, replacements ...string) string {
	t.Helper()
	ready := StartNode(t, WithDNS())
	Connect(t, ready.GRPCAddr()).Register(t, Service{Group: "DEFAULT_GROUP", Name: "orders"}, Instance("127.0.0.1", 80)).OK(t)
	starting, err := NewNode(WithDataDir(filepath.Join(t.TempDir(), "data")), WithDNS(),
		WithArgs("--bootstrap-expect", "3", "--join", "127.0.0.1:1"))
	require.NoError(t, err)
	require.NoError(t, starting.Launch())
	t.Cleanup(starting.Close)
	t.Cleanup(func() { require.True(t, starting.Running() && !starting.Ready(), starting.Logs()) })
	block := regexp.MustCompile("(?s)```[a-z]+\n(" + begin +
		".*?)```").FindStringSubmatch(RepositoryFile(t, "docs/use/dns.md"))
	require.NotNil(t, block)
	require.Contains(t, block[1], "127.0.0.1:8600 127.0.0.2:8600")
	replacements = append(replacements, "127.0.0.1:8600", DNSAddr(t, starting), "127.0.0.2:8600",
		awaitDNS(t, DNSAddr(t, ready)))
	return strings.NewReplacer(replacements...).Replace(block[1])
}

func TestDNS_CoreDNS_SkipsAStartingNode(t *testing.T) {
	Long(t)
	t.Parallel()
	port, err := FreePort()
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "Corefile")
	config := dnsRecipe(t, "rollcall:53", "rollcall:53 {", fmt.Sprintf("rollcall:%d {\nbind 127.0.0.1", port))
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
	cmd := exec.CommandContext(t.Context(), "coredns", "-conf", file)
	cmd.SysProcAttr = ChildAttr()
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
	address := awaitDNS(t, fmt.Sprint("127.0.0.1:", port))

	for _, network := range []string{"udp", "tcp"} {
		for range 30 {
			m, _, err := (&dns.Client{Net: network, Timeout: DNSWait}).Exchange(new(dns.Msg).SetQuestion("orders.svc.rollcall.",
				dns.TypeA), address)
			require.NoError(t, err)
			require.Len(t, m.Answer, 1, "over %s: %v", network, m)
		}
	}
}
