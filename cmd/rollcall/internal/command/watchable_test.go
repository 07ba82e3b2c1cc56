package command

import (
	"bufio"
	"context"
	"io"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
)

// following starts a command that runs until the test ends. The result waits for a line with a text.
func following(t *testing.T, args ...string) (await func(text string)) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	read, write := io.Pipe()
	root := newRoot()
	root.SetOut(write)
	root.SetErr(io.Discard)
	root.SetArgs(args)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = write.CloseWithError(cli.Execute(ctx, root))
	}()
	t.Cleanup(func() {
		cancel()
		_ = read.Close()
		<-done
	})
	lines := bufio.NewReader(read)
	return func(text string) {
		t.Helper()
		for line := ""; !strings.Contains(line, text); {
			var err error
			line, err = lines.ReadString('\n')
			require.NoError(t, err, "%q lacks %s", args, text)
		}
	}
}

// The proxies pass the HTTP port only.
func TestFollowingCommands_OutlastTheLossOfAServer(t *testing.T) {
	node := startServer(t)
	proxy := func() *httptest.Server {
		s := httptest.NewServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node}))
		t.Cleanup(s.Close)
		return s
	}
	first, second := proxy(), proxy()
	t.Setenv("ROLLCALL_SERVER", first.URL+","+second.URL)
	register := func(port string) {
		require.NoError(t, piped(t, "instance", "register", "orders", "--ip", "127.0.0.1", "--port", port, "--server", node).err)
	}
	register("1001")
	var commands []func(string)
	for _, line := range []string{"watch orders", "events orders --follow"} {
		await := following(t, strings.Fields(line)...)
		await("127.0.0.1:1001")
		commands = append(commands, await)
	}
	list := following(t, "service", "list", "--watch", "--jq", `"has \(.items[0].instances)"`)
	list("has 1")
	require.NoError(t, first.Config.Close())
	register("1002")
	list("has 2")
	for _, await := range commands {
		await("127.0.0.1:1002")
	}
}
