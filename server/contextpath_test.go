package server

import (
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

func nodeWithContext(t *testing.T, context, anonymous string) *Node {
	t.Helper()
	cfg := nodeConfig(t)
	cfg.ContextPath, cfg.Auth, cfg.Anonymous = context, authEnforce, anonymous
	return runNode(t, cfg)
}

// visit gets a path exactly as it is written, with an Accept header, and follows redirects.
func visit(t *testing.T, n *Node, path, accept string) (status int, end, body string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.HTTPAddr()+path, nil)
	require.NoError(t, err)
	r.Header.Set("Accept", accept)
	answer, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: nodeWait}).Do(r)
	require.NoError(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return answer.StatusCode, answer.Request.URL.Path, string(text)
}

func TestContextPath_Values(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"": "/nacos", "nacos/": "/nacos", "/": "/", " / ": "/", "registry": "/registry", " /registry/\n": "/registry",
		"a/b": "/a/b", "/nacos/prod": "/nacos/prod", "/nacos-2": "/nacos-2", "/api/v1": "/api/v1",
	} {
		cfg := nodeConfig(t)
		cfg.ContextPath = text
		require.NoError(t, cfg.Validate(), text)
		require.Equal(t, want, cfg.contextPath().String(), text)
	}
	for rule, texts := range map[string][]string{
		"only the path of the URL":  {"http://127.0.0.1:8848/registry"},
		"at most 200":               {strings.Repeat("a", 200)},
		"between single slashes":    {" ", "//", "/a//b", "/a b", "/a/..", "/.", "/a%2Fb", "/a?b", "/{a}", "/a;b", `"/"`, "host:8848/a"},
		"a path of Rollcall itself": {"/rollcall", "console", "/metrics/a", "/a/rollcall", "/readyz", "/openapi.yaml"},
		"a path of the Nacos API":   {"/v1", "/v3/a", "/nacos/v1", "/actuator"},
	} {
		for _, text := range texts {
			cfg := nodeConfig(t)
			cfg.ContextPath = text
			require.ErrorContains(t, cfg.Validate(), "context-path is ", text)
			require.ErrorContains(t, cfg.Validate(), rule, text)
		}
	}
}

// Without a login, most answers are refusals: each route keeps its permission at its other place.
func TestContextPath_ServesEveryRoute(t *testing.T) {
	t.Parallel()
	for context, beside := range map[string]string{"/": "", "/registry": "", "/a/b": "/a", "/nacos/prod": "/nacos"} {
		t.Run(context, func(t *testing.T) {
			t.Parallel()
			n := nodeWithContext(t, context, "none")
			_, text := request(t, n, http.MethodGet, "/openapi.yaml", nil)
			var doc struct{ Paths map[string]map[string]any }
			require.NoError(t, yaml.Unmarshal([]byte(text), &doc))
			require.Greater(t, len(doc.Paths), 100)
			value := regexp.MustCompile(`\{\w+\}`)
			for pattern, methods := range doc.Paths {
				path := value.ReplaceAllString(pattern, "x")
				other := beside + path
				if rest, ok := strings.CutPrefix(path, "/nacos/"); ok {
					other = strings.TrimSuffix(context, "/") + "/" + rest
				} else if path == "/nacos" || strings.HasPrefix(path, "/v") { // the latter are of Nacos's console port
					other = path
				}
				for method := range methods {
					method = strings.ToUpper(method)
					want, _ := request(t, n, method, path, nil)
					got, body := request(t, n, method, other, nil)
					require.Equal(t, want, got, "%s %s: %s", method, other, body)
					if strings.Contains(body, `"timestamp"`) {
						require.Contains(t, body, `"path":"`+other+`"`)
					}
				}
			}
		})
	}
}

func TestContextPath_OtherSpellingsHaveNoRoute(t *testing.T) {
	t.Parallel()
	const list = "v1/ns/instance/list?serviceName=s"
	for context, paths := range map[string][]string{
		"/": {"//" + list, "/v1/../" + list, "/v1%2Fns/instance/list", "/nacos/nacos/" + list, "/v1/../../metrics", "/v1/%2e%2e/%2e%2e/metrics"},
		"/a/b": {
			"/a/b//" + list, "/a//b/" + list, "/a%2Fb/" + list, "/a/b%2F" + list, "/a/b/a/b/" + list, "/a/b/nacos/" + list, "/a/bv1/ns/instance/list",
			"/a/b/../metrics", "/a/b/%2e%2e/metrics", "/a/a/metrics", "/a/console/../metrics", "/a/rollcall/../nacos/" + list,
		},
	} {
		n := nodeWithContext(t, context, "write")
		for _, path := range paths {
			status, _, body := visit(t, n, path, "*/*")
			require.Equal(t, http.StatusNotFound, status, "%s: %s", path, body)
		}
	}
}

func TestContextPath_KeepsEscapedValues(t *testing.T) {
	t.Parallel()
	n := nodeWithContext(t, "/a/b", "write")
	status, body := request(t, n, http.MethodPost, "/a/b/v1/ns/instance", url.Values{"serviceName": {"x/y"}, "ip": {"127.0.0.9"}, "port": {"80"}})
	require.Equal(t, http.StatusOK, status, body)
	_, _, body = visit(t, n, "/a/b/prometheus/namespaceId/public/service/x%2Fy", "*/*")
	require.Contains(t, body, "127.0.0.9:80")
}

func TestContextPath_LinksAndRedirects(t *testing.T) {
	t.Parallel()
	for context, beside := range map[string]string{"/": "", "/nacos": "", "/registry": "", "/a/b": "/a"} {
		n := nodeWithContext(t, context, "write")
		status, end, _ := visit(t, n, context, "text/html")
		require.Equal(t, []any{http.StatusOK, beside + "/console/"}, []any{status, end})

		status, end, page := visit(t, n, context, "*/*")
		require.Equal(t, []any{http.StatusOK, strings.TrimSuffix(context, "/") + "/"}, []any{status, end})
		links := regexp.MustCompile(`href="([^"]*)"`).FindAllStringSubmatch(page, -1)
		require.NotEmpty(t, links)
		for _, link := range links {
			require.False(t, context == "/" && strings.Contains(link[1], ".."), "%s leaves the prefix of a proxy", link[1])
			target, err := (&url.URL{Path: end}).Parse(link[1])
			require.NoError(t, err)
			status, _, _ = visit(t, n, target.String(), "*/*")
			require.Equal(t, http.StatusOK, status, target)
		}
	}
}

func TestContextPath_UnknownPathsNameIt(t *testing.T) {
	t.Parallel()
	for context, answers := range map[string]map[string]string{
		"/nacos": {
			"/v1/cs/configs":            "with --context-path /\n",
			"/v3/client/ns/instance":    "with --context-path /\n",
			"/nacos-2/v1/ns/instance":   "with --context-path /nacos-2\n",
			"/api/v1/v2/ns/instance":    "with --context-path /api/v1\n",
			"/registry/actuator/health": "has the context path /nacos, not /registry",
		},
		"/registry": {
			"/v1/ns/instance":   "set the client's contextPath to /registry",
			"/other":            "under /registry (see --context-path)",
			"/registry/v1/nope": `"message":"No message available","path":"/registry/v1/nope"`,
			"/registry/v3/nope": "No endpoint GET /registry/v3/nope.",
		},
	} {
		n := nodeWithContext(t, context, "write")
		for path, want := range answers {
			status, body := request(t, n, http.MethodGet, path, nil)
			require.Equal(t, http.StatusNotFound, status, path)
			require.Contains(t, body, want, path)
		}
	}
}
