package command_test

import (
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

// The proxies pass the HTTP port only.
func TestFollowingCommands_OutlastTheLossOfAServer(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t)
	node := n.HTTPAddr()
	following := func(args ...string) (await func(text string)) {
		p := sh.Start(args...)
		return func(text string) {
			clitest.Eventually(t, func() bool { return strings.Contains(p.Out(), text) }, "%q lacks %s", args, text)
		}
	}
	proxy := func() *httptest.Server {
		s := httptest.NewServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node}))
		t.Cleanup(s.Close)
		return s
	}
	first, second := proxy(), proxy()
	sh = sh.With("ROLLCALL_SERVER", first.URL+","+second.URL)
	register := func(port string) {
		sh.OK("instance", "register", "orders", "--ip", "127.0.0.1", "--port", port, "--server", node)
	}
	register("1001")
	var commands []func(string)
	for _, line := range []string{"watch orders", "events orders --watch"} {
		await := following(strings.Fields(line)...)
		await("127.0.0.1:1001")
		commands = append(commands, await)
	}
	list := following("service", "list", "--watch", "--jq", `"has \(.items[0].instances)"`)
	list("has 1")
	require.NoError(t, first.Config.Close())
	register("1002")
	list("has 2")
	for _, await := range commands {
		await("127.0.0.1:1002")
	}
}
