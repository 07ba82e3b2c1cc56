package command

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
)

// configLine runs "appconfig LINE" with a content as its input.
func configLine(t *testing.T, content, line string) cliOutcome {
	t.Helper()
	return typed(t, cli.Terminals{}, content, append([]string{"appconfig"}, strings.Fields(line)...)...)
}

// configOut is configLine for a command that must succeed.
func configOut(t *testing.T, content, line string) string {
	t.Helper()
	s := configLine(t, content, line)
	require.NoError(t, s.err, line)
	return s.out
}

func TestGray_SetListPromoteStop(t *testing.T) {
	t.Setenv("ROLLCALL_SERVER", startServer(t))
	configOut(t, "a: 1", "set shop.yaml")
	require.ErrorContains(t, configLine(t, "", "gray stop shop.yaml").err, "shop.yaml has no gray release")
	configOut(t, "a: 2", "gray set shop.yaml --label zone=a --label tier=web")
	configOut(t, "a: 3", "gray set shop.yaml --tag blue --note trial")
	require.Contains(t, configOut(t, "a: 4", "gray set shop.yaml --address 127.0.0.7,127.1.0.0/16 --address ::ffff:127.0.0.8"), "published gray release beta")
	require.Contains(t, configOut(t, "a: 3", "gray set shop.yaml --tag blue"), "unchanged")
	configOut(t, "b", "gray set only --tag blue")

	require.Equal(t, "beta\ntag_blue\nlabel_tier=web,zone=a\n", configOut(t, "", "gray list shop.yaml -o name"))
	require.Equal(t, "only\nshop.yaml\n", configOut(t, "", "gray list -o name"))
	require.Regexp(t, `(?s)127.0.0.7,127.1.0.0/16,127.0.0.8 .*trial`, configOut(t, "", "gray list"))
	require.Equal(t, "a: 3", configOut(t, "", "gray get shop.yaml tag_blue"))
	require.Equal(t, "a: 1", configOut(t, "", "get shop.yaml"))
	for _, line := range []string{"get shop.yaml", "promote shop.yaml", "stop shop.yaml", "stop shop.yaml blue", "promote shop.yaml tag_red"} {
		require.ErrorContains(t, configLine(t, "", "gray "+line).err, "the gray releases are beta, tag_blue, label_tier=web,zone=a", line)
	}

	configOut(t, "", "gray stop shop.yaml beta")
	configOut(t, "", "gray promote shop.yaml label_tier=web,zone=a")
	require.Equal(t, "a: 2", configOut(t, "", "get shop.yaml"))
	require.ErrorContains(t, piped(t, "appconfig", "gray", "promote", "shop.yaml", "").err, "empty")
	require.Contains(t, configOut(t, "", "gray stop shop.yaml"), "stopped gray release tag_blue")
	require.Empty(t, configOut(t, "", "gray list shop.yaml -o name"))
}

func TestGray_RefusesBadInputWithoutAWrite(t *testing.T) {
	t.Setenv("ROLLCALL_SERVER", startServer(t))
	for flags, want := range map[string]string{
		"":                           "exactly one of",
		"--tag a --tag b":            "exactly one of",
		"--tag a --label k=v":        "exactly one of",
		"--tag=":                     "is empty",
		"--tag a/b":                  "ASCII letters",
		"--address 127.0.0.1:80":     "without a port",
		"--address localhost":        `"localhost"`,
		"--address 127.0.0.1,":       `addresses has ""`,
		"--address 127.0.0.1/8":      "write 127.0.0.0/8",
		"--label zone":               "KEY=VALUE",
		"--label a=1\uff0cb=2":       "full-width comma",
		"--label k=a --label k=b":    "twice",
		"--tag blue --wait=11m":      "the limit is 10m",
		"--address 127.0.0.0/33":     "without a port",
		"--address ::ffff:0:0/96":    "without a port",
		"--tag seventeen-letters-xx": "16",
	} {
		require.ErrorContains(t, configLine(t, "a: 1", "gray set shop.yaml "+flags).err, want, flags)
	}
	require.ErrorContains(t, configLine(t, "a: [1", "gray set shop.yaml --tag blue").err, "line 1")
	require.Empty(t, configOut(t, "", "gray list -o name"))
	forced := configLine(t, "a: [1", "gray set shop.yaml --tag blue --force")
	require.NoError(t, forced.err)
	require.Contains(t, forced.errs, "warning:")

	configOut(t, "sealed", "set cipher-a --data-key k1")
	require.ErrorContains(t, configLine(t, "other", "gray set cipher-a --tag blue").err, "--data-key")
	configOut(t, "other", "gray set cipher-a --tag blue --data-key k2")
	require.Equal(t, "k2\n", configOut(t, "", "gray get cipher-a --jq .dataKey"))
}

func TestGray_EarlierReleaseIsNamedAndGetsNoWrite(t *testing.T) {
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/nacos/") {
			t.Error("called", r.URL)
		}
		http.NotFound(w, r)
	}))
	defer old.Close()
	t.Setenv("ROLLCALL_SERVER", old.URL)
	for _, line := range []string{"gray set a --tag b", "gray list", "gray get a", "gray stop a", "listeners a", "set a --wait", "restore a 1 --wait"} {
		require.ErrorContains(t, configLine(t, "x", line).err, "too old", line)
	}
}

func TestGray_FindsLabelsInAnyOrder(t *testing.T) {
	t.Setenv("ROLLCALL_SERVER", startServer(t))
	for _, verb := range []string{"stop", "promote"} {
		configOut(t, "a", "gray set shop --label zone=a --label zone.part=b --label tier=web")
		require.Equal(t, "a", configOut(t, "", "gray get shop label_zone.part=b,zone=a,tier=web"))
		require.Contains(t, configOut(t, "", "gray "+verb+" shop label_zone=a,tier=web,zone.part=b"), "label_tier=web,zone=a,zone.part=b")
	}
}

func TestGray_SaysThatTheMainContentIsMissing(t *testing.T) {
	t.Setenv("ROLLCALL_SERVER", startServer(t))
	configOut(t, "a", "set shop")
	require.Empty(t, configLine(t, "b", "gray set shop --tag blue").errs)
	s := configLine(t, "b", "gray set shpo --tag blue")
	require.NoError(t, s.err)
	require.Contains(t, s.errs, "shpo in group DEFAULT_GROUP of namespace public has no main content")
}

func TestGray_ImportNamesTheReleasesOfRollcall(t *testing.T) {
	from := startServer(t)
	t.Setenv("ROLLCALL_SERVER", from)
	configOut(t, "a", "set shop")
	for _, line := range []string{"shop --tag blue", "shop --label zone=a", "shop --address 127.0.0.7", "only --address 127.0.0.7", "other --group G --tag red"} {
		configOut(t, "b", "gray set "+line)
	}
	t.Setenv("ROLLCALL_SERVER", startServer(t))
	s := configLine(t, "", "import "+from)
	require.ErrorContains(t, s.err, "gray releases left out: 5")
	for _, name := range []string{"tag_blue of shop", "label_zone=a of shop", "beta of only", "tag_red of other"} {
		require.Contains(t, s.errs, name)
	}
	require.Equal(t, "a", configOut(t, "", "get shop"))
	s = configLine(t, "", "import --group G "+from)
	require.ErrorContains(t, s.err, "gray releases left out: 1")
	require.NotContains(t, s.errs, "shop")
}

func TestGray_ImportSaysThatReleasesCouldNotBeListed(t *testing.T) {
	from := startServer(t)
	t.Setenv("ROLLCALL_SERVER", from)
	configOut(t, "a", "set shop")
	pass := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: from}) }}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/configs/releases") {
			panic(http.ErrAbortHandler)
		}
		pass.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	t.Setenv("ROLLCALL_SERVER", startServer(t))
	s := configLine(t, "", "import "+proxy.Listener.Addr().String())
	require.NoError(t, s.err)
	require.Contains(t, s.errs, "gray releases could not be listed")
	require.Equal(t, "a", configOut(t, "", "get shop"))
}
