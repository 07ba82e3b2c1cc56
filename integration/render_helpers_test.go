//go:build linux && !race

package integration

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

const renderWait = time.Minute

// recipe returns a file of the page about programs without an SDK.
func recipe(tb testing.TB, name string) string {
	tb.Helper()
	page, err := os.ReadFile("../docs/use/without-sdk.md")
	require.NoError(tb, err)
	block := regexp.MustCompile("(?s)save " + regexp.QuoteMeta(name) + " -->\n```\\w+\n(.*?)```").FindSubmatch(page)
	require.NotNil(tb, block, name)
	return string(block[1])
}

// edge is the directory of a proxy and its renderer.
type edge struct {
	tb      testing.TB
	dir     string
	address string // of the proxy
}

// nginxConfig has no retries, so that they cannot hide a request to a stopped instance.
const nginxConfig = `pid DIR/pid; events {}
http {
  access_log off;
  client_body_temp_path DIR; proxy_temp_path DIR; fastcgi_temp_path DIR; uwsgi_temp_path DIR; scgi_temp_path DIR;
  include DIR/conf.d/*;
  server { listen ADDRESS; location / { proxy_pass http://orders; proxy_next_upstream off; } }
}`

// reloadNginx waits for the seconds in the file delay, and fails if the file fail exists. Both apply once.
const reloadNginx = `test ! -e delay || { sleep "$(cat delay)"; rm delay; }
test ! -e fail || { rm fail; exit 1; }
nginx -e stderr -c "$PWD/nginx.conf" -s reload && cp conf.d/orders.conf loaded.new && mv loaded.new loaded`

const upstreams = "conf.d/orders.conf"

func newEdge(tb testing.TB) *edge {
	tb.Helper()
	port, err := freePort()
	require.NoError(tb, err)
	e := &edge{tb, tb.TempDir(), fmt.Sprint("127.0.0.1:", port)}
	require.NoError(tb, os.Mkdir(e.path("conf.d"), 0o700))
	e.write("nginx.conf", strings.NewReplacer("DIR", e.dir, "ADDRESS", e.address).Replace(nginxConfig))
	e.write("orders.tmpl", recipe(tb, "orders.tmpl"))
	return e
}

func (e *edge) path(name string) string { return filepath.Join(e.dir, name) }

func (e *edge) write(name, content string) {
	require.NoError(e.tb, os.WriteFile(e.path(name), []byte(content), 0o600))
}

// read returns the content of a file; empty if there is none.
func (e *edge) read(name string) string {
	content, _ := os.ReadFile(e.path(name))
	return string(content)
}

func (e *edge) await(name, part string) {
	e.tb.Helper()
	require.Eventually(e.tb, func() bool { return strings.Contains(e.read(name), part) }, renderWait, 5*time.Millisecond, "%s lacks %q", name, part)
}

// background is a process that ends with the test.
type background struct {
	*exec.Cmd
	log  logBuffer
	kill func()
}

// start runs a program in the directory.
func (e *edge) start(program string, args ...string) *background {
	e.tb.Helper()
	ctx, cancel := context.WithCancel(e.tb.Context())
	b := &background{Cmd: group(ctx, program, cleanEnv())}
	b.Args, b.Dir, b.Stdout, b.Stderr = append(b.Args, args...), e.dir, &b.log, &b.log
	require.NoError(e.tb, b.Start())
	b.kill = sync.OnceFunc(func() {
		cancel()
		_ = b.Wait() // reports the signal
	})
	e.tb.Cleanup(func() {
		b.kill()
		if e.tb.Failed() {
			e.tb.Logf("output of %s:\n%s", program, b.log.tail())
		}
	})
	return b
}

func (b *background) awaitOutput(tb testing.TB, text string) {
	tb.Helper()
	require.Eventually(tb, func() bool { return strings.Contains(b.log.String(), text) }, renderWait, 10*time.Millisecond, text)
}

func (e *edge) render(n *Node, args ...string) *background {
	e.tb.Helper()
	path, err := binary.get()
	require.NoError(e.tb, err)
	return e.start(path, append([]string{"render", "--server", n.Addr()}, args...)...)
}

// require runs a program in the directory that must succeed.
func (e *edge) require(program string, args ...string) {
	e.tb.Helper()
	b := e.start(program, args...)
	require.NoError(e.tb, b.Wait(), b.log.String())
}

func (e *edge) startNginx() {
	e.tb.Helper()
	e.start("nginx", "-e", "stderr", "-c", e.path("nginx.conf"), "-g", "daemon off;")
	e.await("pid", "\n")
	eventually(e.tb, renderWait, func() error {
		c, err := new(net.Dialer).DialContext(e.tb.Context(), "tcp", e.address)
		if err != nil {
			return err
		}
		return c.Close()
	})
}

// awaitRenderers waits until the service orders has a number of subscribers.
func awaitRenderers(t *testing.T, n *Node, count int) {
	t.Helper()
	eventually(t, renderWait, func() error {
		var list api.List[api.Subscriber]
		n.Query(t, "GET", "/rollcall/v1/subscribers", Params{"service": "orders"}).JSON(t, &list)
		if len(list.Items) != count {
			return fmt.Errorf("the subscribers are %+v", list.Items)
		}
		return nil
	})
}
