package external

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

	"rollcall/integration"
)

// RenderWait is the timeout for a change to appear in a rendered file.
const RenderWait = time.Minute

// Recipe returns a file of the page about programs without an SDK.
func Recipe(tb testing.TB, name string) string {
	tb.Helper()
	page, err := os.ReadFile("../docs/use/without-sdk.md")
	require.NoError(tb, err)
	block := regexp.MustCompile("(?s)save " + regexp.QuoteMeta(name) + " -->\n```\\w+\n(.*?)```").FindSubmatch(page)
	require.NotNil(tb, block, name)
	return string(block[1])
}

// Edge is the directory of a proxy and its renderer.
type Edge struct {
	tb  testing.TB
	dir string
	// Address is a port of the proxy without retries, so that they cannot hide a request to a stopped instance.
	Address string
	// RecipeAddress is one that is set up as in the manual.
	RecipeAddress string
}

const nginxConfig = `pid DIR/pid; events {} worker_shutdown_timeout 30s;
http {
  access_log off;
  client_body_temp_path DIR; proxy_temp_path DIR; fastcgi_temp_path DIR; uwsgi_temp_path DIR; scgi_temp_path DIR;
  include DIR/conf.d/*;
  server { listen ADDRESS; location / { proxy_pass http://orders; proxy_next_upstream off; } }
  server { listen RECIPE; location / { proxy_pass http://orders; } }
}`

// withoutRetries follows the recipe for HAProxy.
const withoutRetries = `
listen strict
  bind ADDRESS
  retries 0
{{- range instances "orders"}}
  server {{.Name}} {{.Address}}
{{- end}}
`

// NewEdge returns an edge in a new directory, with free ports.
func NewEdge(tb testing.TB) *Edge {
	tb.Helper()
	freeAddress := func() string {
		port, err := integration.FreePort()
		require.NoError(tb, err)
		return fmt.Sprint("127.0.0.1:", port)
	}
	e := &Edge{tb, tb.TempDir(), freeAddress(), freeAddress()}
	require.NoError(tb, os.Mkdir(e.Path("conf.d"), 0o700))
	place := strings.NewReplacer(
		"DIR", e.dir, "ADDRESS", e.Address, "RECIPE", e.RecipeAddress, "127.0.0.1:8001", e.RecipeAddress)
	e.Write("nginx.conf", place.Replace(nginxConfig))
	e.Write("haproxy.tmpl", place.Replace(Recipe(tb, "haproxy.tmpl")+withoutRetries))
	e.Write("orders.tmpl", Recipe(tb, "orders.tmpl"))
	return e
}

// Path returns the path of a file in the directory.
func (e *Edge) Path(name string) string { return filepath.Join(e.dir, name) }

func (e *Edge) Write(name, content string) {
	require.NoError(e.tb, os.WriteFile(e.Path(name), []byte(content), 0o600))
}

// Read returns the content of a file; empty if there is none.
func (e *Edge) Read(name string) string {
	content, _ := os.ReadFile(e.Path(name))
	return string(content)
}

// Await waits until a file contains a text.
func (e *Edge) Await(name, part string) {
	e.tb.Helper()
	require.Eventually(e.tb, func() bool {
		return strings.Contains(e.Read(name), part)
	}, RenderWait, 5*time.Millisecond, "%s lacks %q", name, part)
}

// Background is a process that ends with the test.
type Background struct {
	*exec.Cmd
	Log  integration.LogBuffer
	Kill func()
}

// Start runs a program in the directory.
func (e *Edge) Start(program string, args ...string) *Background {
	e.tb.Helper()
	ctx, cancel := context.WithCancel(e.tb.Context())
	b := &Background{Cmd: Command(ctx, program, integration.CleanEnv())}
	b.Args = append(b.Args, args...)
	b.Dir = e.dir
	b.Stdout = &b.Log
	b.Stderr = &b.Log
	require.NoError(e.tb, b.Start())
	b.Kill = sync.OnceFunc(func() {
		cancel()
		_ = b.Wait() // reports the signal
	})
	e.tb.Cleanup(func() {
		b.Kill()
		if e.tb.Failed() {
			e.tb.Logf("output of %s:\n%s", program, b.Log.Tail())
		}
	})
	return b
}

// AwaitOutput waits until the process has printed a text.
func (b *Background) AwaitOutput(tb testing.TB, text string) {
	tb.Helper()
	require.Eventually(tb, func() bool {
		return strings.Contains(b.Log.String(), text)
	}, RenderWait, 10*time.Millisecond, text)
}

// Render starts `rollcall render`.
func (e *Edge) Render(n *integration.Node, args ...string) *Background {
	e.tb.Helper()
	path, err := integration.Binary()
	require.NoError(e.tb, err)
	return e.Start(path, append([]string{"render", "--server", n.Addr()}, args...)...)
}

// Require runs a program in the directory that must succeed.
func (e *Edge) Require(program string, args ...string) {
	e.tb.Helper()
	b := e.Start(program, args...)
	require.NoError(e.tb, b.Wait(), b.Log.String())
}

// StartNginx starts nginx with the directory's nginx.conf.
func (e *Edge) StartNginx() {
	e.tb.Helper()
	e.Start("nginx", "-e", "stderr", "-c", e.Path("nginx.conf"), "-g", "daemon off;")
	e.awaitProxy()
}

// StartHAProxy starts HAProxy with the directory's haproxy.cfg, in the mode of Debian's unit.
func (e *Edge) StartHAProxy() {
	e.tb.Helper()
	e.Start("haproxy", "-W", "-db", "-f", e.Path("haproxy.cfg"), "-p", e.Path("pid"))
	e.awaitProxy()
}

func (e *Edge) awaitProxy() {
	e.tb.Helper()
	e.Await("pid", "\n")
	integration.Eventually(e.tb, RenderWait, func() error {
		c, err := new(net.Dialer).DialContext(e.tb.Context(), "tcp", e.Address)
		if err != nil {
			return err
		}
		return c.Close()
	})
}
