//go:build linux && !race

package deploy

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// nginxAddress is where the connections of nginx come from. Clients are at 127.0.0.1.
const nginxAddress = "127.0.0.2"

const separationWarning = "a proxy separates the calls"

func trustNginx() Option { return WithArgs("--trusted-proxies", nginxAddress, "--audit-log", "-") }

// startNginx runs nginx until the test ends, and returns it as a node without a process. In the
// configuration, ports 18848 and 19848 become free ones, and the nodes replace 127.0.0.N:8848 and :9848.
func startNginx(t *testing.T, config string, nodes ...*Node) *Node {
	t.Helper()
	port, err := FreePort()
	require.NoError(t, err)
	proxy, dir := NodeAt("127.0.0.1", port), t.TempDir()
	var temp strings.Builder
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		fmt.Fprintf(&temp, "%s_temp_path %s;\n", kind, dir)
	}
	pairs := []string{
		"listen 18848", "listen " + proxy.Addr(), "listen 19848", "listen " + proxy.GRPCAddr(),
		"proxy_pass ", "proxy_bind " + nginxAddress + "; proxy_pass ", "\nhttp {", "\nhttp {" + temp.String(),
	}
	for k := range 3 {
		overHTTP, overGRPC := fmt.Sprintf("127.0.0.%d:8848", k+1), fmt.Sprintf("127.0.0.%d:9848", k+1)
		if k < len(nodes) {
			pairs = append(pairs, overHTTP, nodes[k].Addr(), overGRPC, nodes[k].GRPCAddr())
		} else {
			pairs = append(pairs, "server "+overHTTP+";", "", "server "+overGRPC+";", "")
		}
	}
	file := filepath.Join(dir, "nginx.conf")
	require.NoError(t, os.WriteFile(file, []byte(strings.NewReplacer(pairs...).Replace(config)), 0o600))
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	cmd := external.Command(ctx, "nginx", nil)
	cmd.Args = append(cmd.Args, "-e", "stderr", "-c", file, "-g", "daemon off; master_process off; pid "+filepath.Join(dir, "pid")+";")
	var log LogBuffer
	cmd.Stderr = &log
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // reports the signal
		if t.Failed() {
			t.Logf("log of nginx:\n%s", log.Tail())
		}
	})
	Eventually(t, 30*time.Second, func() error {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", proxy.Addr())
		if err != nil {
			return err
		}
		return c.Close()
	})
	return proxy
}

// nginxPrefixBlock returns the nginx block of docs/operate/proxy.md.
func nginxPrefixBlock(t *testing.T) string {
	t.Helper()
	match := regexp.MustCompile("(?s)```nginx\n(.*?)```").FindStringSubmatch(RepositoryFile(t, "docs/operate/proxy.md"))
	require.NotNil(t, match)
	return match[1]
}

func logsOf(nodes []*Node) string {
	var all strings.Builder
	for _, n := range nodes {
		all.WriteString(n.Logs())
	}
	return all.String()
}

// Each SDK logs in, uses services across the loss of a node, and watches a configuration.
func TestNginx_Java(t *testing.T) {
	t.Parallel()
	config := RepositoryFile(t, "deploy/nginx.conf")
	for _, version := range []string{"1.4.7", "2.5.1"} {
		t.Run(version, func(t *testing.T) {
			ParallelWithRuntimes(t)
			program := external.InstallConfigProgram(t, "java", version)
			for _, mode := range []string{"one", "three"} {
				t.Run("naming-"+mode, func(t *testing.T) {
					var nodes []*Node
					external.RunSteps(t, filepath.Dir(program.Path), mode, func(started []*Node) []string {
						nodes = started
						return slices.Concat(program.Env, []string{"SERVERS=" + startNginx(t, config, nodes...).Addr()})
					}, trustNginx())
					logs := logsOf(nodes)
					require.Contains(t, logs, `"request":"login","caller":"runtime","from":"127.0.0.1:0"`)
					require.NotContains(t, logs, `"from":"`+nginxAddress)
					require.NotContains(t, logs, separationWarning)
				})
			}
			t.Run("configuration", func(t *testing.T) {
				c := StartCluster(t, 3, trustNginx(), WithArgs("--anonymous", "write", "--anonymous-from", "0.0.0.0/0"))
				p := program.Start(t, &Cluster{Nodes: []*Node{startNginx(t, config, c.Nodes...)}}, t.TempDir())
				p.Do(t, "get", "")
				c.AwaitConfigListeners(t, 1)
				p.Do(t, "publish first", "true")
				p.Notified(t, "first")
				key := Params{"dataId": "app.yaml", "group": "DEFAULT_GROUP"}
				require.Contains(t, c.Leader().Query(t, "GET", "/nacos/v1/cs/configs", key.With(Params{"show": "all"})).Body, `"createIp":"127.0.0.1"`)
				c.Leader().Do(t, "POST", "/nacos/v1/cs/configs", key.With(Params{"content": "second"}))
				p.Notified(t, "second")
				require.NotContains(t, logsOf(c.Nodes), `"from":"`+nginxAddress)
			})
		})
	}
}

// The console works at the root, and below the prefix of the page's block.
func TestNginx_HTTP(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t, trustNginx())
	proxy := startNginx(t, strings.Replace(RepositoryFile(t, "deploy/nginx.conf"), "location / {",
		nginxPrefixBlock(t)+"location / {", 1), n)
	require.Equal(t, 403, proxy.Query(t, "GET", "/nacos/v1/ns/instance/list", Params{"serviceName": "s"}).Status, "no rights of this machine")
	password := n.AddUser(t, "anna", "writer")
	for _, prefix := range []string{"", "/registry"} {
		require.Contains(t, proxy.Query(t, "GET", prefix+"/console/", nil).Body, "<script")
		session := proxy.Raw(t, "POST", prefix+"/rollcall/v1/session", "", fmt.Sprintf(`{"user":"anna","password":%q}`, password),
			WithHeader("Content-Type", "application/json"), WithHeader("Origin", "http://"+proxy.Addr()), WithHeader("X-Forwarded-For", "127.0.0.9"))
		require.Equal(t, 200, session.Status, session.Body)
		cookie, _, _ := strings.Cut(session.Header.Get("Set-Cookie"), ";")

		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		t.Cleanup(cancel)
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+proxy.Addr()+prefix+"/rollcall/v1/stream?topics=services", nil)
		require.NoError(t, err)
		r.Header.Set("Cookie", cookie)
		stream, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		require.Equal(t, 200, stream.StatusCode)
		_, err = bufio.NewReader(stream.Body).ReadString('\n')
		require.NoError(t, err, "the stream is not buffered")
		require.NoError(t, stream.Body.Close())

		login := Params{"username": "anna", "password": password}
		large := strings.Repeat("{", 512<<10) // three times as long in a form
		published := proxy.Raw(t, "POST", prefix+"/nacos/v1/cs/configs", login.Encode(),
			Params{"dataId": "large", "group": "g", "content": large}.Encode())
		require.Equal(t, "true", published.Body)
	}
	RequireOK(t, proxy.Query(t, "POST", "/nacos/v1/ns/instance", NewService(t).At("127.0.0.1", 80).With(Params{
		"username": "anna", "password": password, "metadata": MetadataJSON(t, "k", strings.Repeat("字", 1000)),
	})))
	require.Contains(t, n.Logs(), `"caller":"anna","from":"127.0.0.1:0"`)
	require.NotContains(t, n.Logs(), "127.0.0.9")
}

func TestNginx_GRPCPass_Warns(t *testing.T) {
	Long(t)
	t.Parallel()
	program := external.InstallConfigProgram(t, "java", "2.5.1")
	for name, pool := range map[string]string{"connection for each call": "", "pool of connections": "keepalive 8;"} {
		t.Run(name, func(t *testing.T) {
			n := StartNode(t)
			proxy := startNginx(t, "events {}\nhttp { access_log off; upstream node { server 127.0.0.1:9848; "+pool+" }"+
				"server { listen 18848; } server { listen 19848 http2; location / { grpc_pass grpc://node; } } }", n)
			program.Start(t, &Cluster{Nodes: []*Node{proxy}}, t.TempDir())
			Eventually(t, 3*time.Minute, func() error {
				if count := strings.Count(n.Logs(), separationWarning); count != 1 {
					return fmt.Errorf("%d warnings in %s", count, n.Logs())
				}
				return nil
			})
		})
	}
}

// nginxWith returns a configuration with one HTTP server that forwards to a node.
func nginxWith(directives string) string {
	return "events {}\nhttp { access_log off; server { listen 18848; location / { proxy_pass http://127.0.0.1:8848; " + directives + " } } }"
}

// listAs reads a list without credentials, with headers given as names and values.
func listAs(t *testing.T, n *Node, headers ...string) Response {
	t.Helper()
	options := []HTTPOption{WithoutLogin()}
	for pair := range slices.Chunk(headers, 2) {
		options = append(options, WithHeader(pair[0], pair[1]))
	}
	return n.Query(t, "GET", "/nacos/v1/ns/instance/list", Params{"serviceName": "s"}, options...)
}

// The test is a client outside of --anonymous-from that claims an address inside.
func TestNginx_ClientCannotChooseItsAddress(t *testing.T) {
	Long(t)
	t.Parallel()
	const realIP = "proxy_set_header X-Real-IP $remote_addr;"
	const tcp = "include /etc/nginx/modules-enabled/*.conf; events {}\nstream { server { listen 18848; proxy_pass 127.0.0.1:8848; %s } }"
	for name, c := range map[string]struct {
		config, refusal string
		args            []string
	}{
		"headers disagree":       {nginxWith(realIP), "--client-address-header", nil},
		"named header":           {nginxWith(realIP), "user not found!", []string{"--client-address-header", "X-Real-IP"}},
		"PROXY protocol":         {fmt.Sprintf(tcp, "proxy_protocol on;"), "user not found!", []string{"--proxy-protocol", "require"}},
		"PROXY protocol missing": {fmt.Sprintf(tcp, ""), "--proxy-protocol", []string{"--proxy-protocol", "require"}},
	} {
		t.Run(name, func(t *testing.T) {
			n := StartNode(t, trustNginx(), WithArgs("--anonymous", "read", "--anonymous-from", "10.1.0.0/16"), WithArgs(c.args...))
			proxy := startNginx(t, c.config, n)
			refused := listAs(t, proxy, "X-Forwarded-For", "10.1.2.3")
			require.Equal(t, 403, refused.Status, refused.Body)
			require.Contains(t, refused.Body, c.refusal)
			require.Equal(t, 200, proxy.Query(t, "GET", "/readyz", nil).Status)
			if name != "PROXY protocol missing" {
				require.Equal(t, 200, listAs(t, proxy, "username", "anna", "password", n.AddUser(t, "anna", "reader")).Status)
			}
			if strings.HasPrefix(name, "named") || name == "PROXY protocol" {
				require.NotContains(t, n.Logs(), "10.1.2.3")
			}
		})
	}
}

func TestNginx_Untrusted_IsNotLocal(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t, WithArgs("--anonymous", "write"))
	proxy := startNginx(t, nginxWith("proxy_set_header X-Forwarded-For $remote_addr;"), n)
	require.Contains(t, listAs(t, proxy).Body, "--trusted-proxies")
	require.Contains(t, listAs(t, proxy, "Authorization", "Bearer "+n.OperatorToken()).Body, "operator-token")

	tcp := startNginx(t, "include /etc/nginx/modules-enabled/*.conf; events {}\n"+
		"stream { server { listen 18848; proxy_pass 127.0.0.1:8848; proxy_protocol on; } }", n)
	// The node answers nginx's header and closes. A request that arrived after that would reset the connection.
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", tcp.Addr())
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	status, err := bufio.NewReader(conn).ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "HTTP/1.1 400 Bad Request\r\n", status)
	awaitLogLine(t, n, "PROXY protocol from an address that is not in --trusted-proxies")
}

func TestNginx_HostWithoutPort_LoginNamesTheHeader(t *testing.T) {
	Long(t)
	t.Parallel()
	n := StartNode(t, trustNginx())
	proxy := startNginx(t, nginxWith("proxy_set_header Host $host;"), n)
	refused := proxy.Raw(t, "POST", "/rollcall/v1/session", "", `{"user":"anna","password":"x"}`,
		WithHeader("Content-Type", "application/json"), WithHeader("Origin", "http://"+proxy.Addr()))
	require.Contains(t, refused.Body, `the header Origin is \"http://`+proxy.Addr()+`\", but the header Host is \"127.0.0.1\"`)
	awaitLogLine(t, n, "a proxy must pass Host with its port")
}

func awaitLogLine(t *testing.T, n *Node, text string) {
	t.Helper()
	Eventually(t, 30*time.Second, func() error {
		if !strings.Contains(n.Logs(), text) {
			return fmt.Errorf("the log lacks %q", text)
		}
		return nil
	})
}
