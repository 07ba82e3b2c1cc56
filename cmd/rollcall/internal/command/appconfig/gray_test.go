package appconfig_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestGray_SetListPromoteStop(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	outputOf(sh, "a: 1", "set shop.yaml")
	require.ErrorContains(t, runLine(sh, "", "gray stop shop.yaml").Err, "shop.yaml has no gray release")
	outputOf(sh, "a: 2", "gray set shop.yaml --label zone=a --label tier=web")
	outputOf(sh, "a: 3", "gray set shop.yaml --tag blue --note trial")
	require.Contains(t, outputOf(sh, "a: 4", "gray set shop.yaml --address 127.0.0.7,127.1.0.0/16 --address ::ffff:127.0.0.8"),
		"published gray release beta")
	require.Contains(t, outputOf(sh, "a: 3", "gray set shop.yaml --tag blue"), "unchanged")
	outputOf(sh, "b", "gray set only --tag blue")

	require.Equal(t, "beta\ntag_blue\nlabel_tier=web,zone=a\n", outputOf(sh, "", "gray list shop.yaml -o name"))
	require.Equal(t, "only\nshop.yaml\n", outputOf(sh, "", "gray list -o name"))
	require.Regexp(t, `(?s)127.0.0.7,127.1.0.0/16,127.0.0.8 .*trial`, outputOf(sh, "", "gray list"))
	require.Equal(t, "a: 3", outputOf(sh, "", "gray get shop.yaml tag_blue"))
	require.Equal(t, "a: 1", outputOf(sh, "", "get shop.yaml"))
	for _, line := range []string{"get shop.yaml", "promote shop.yaml", "stop shop.yaml", "stop shop.yaml blue", "promote shop.yaml tag_red"} {
		require.ErrorContains(t, runLine(sh, "", "gray "+line).Err, "the gray releases are beta, tag_blue, label_tier=web,zone=a", line)
	}

	outputOf(sh, "", "gray stop shop.yaml beta")
	outputOf(sh, "", "gray promote shop.yaml label_tier=web,zone=a")
	require.Equal(t, "a: 2", outputOf(sh, "", "get shop.yaml"))
	require.ErrorContains(t, sh.Run("appconfig", "gray", "promote", "shop.yaml", "").Err, "empty")
	require.Contains(t, outputOf(sh, "", "gray stop shop.yaml"), "stopped gray release tag_blue")
	require.Empty(t, outputOf(sh, "", "gray list shop.yaml -o name"))
}

func TestGray_RefusesBadInputWithoutAWrite(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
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
		"--address 127.0.0.0/33":     "without a port",
		"--address ::ffff:0:0/96":    "without a port",
		"--tag seventeen-letters-xx": "16",
	} {
		require.ErrorContains(t, runLine(sh, "a: 1", "gray set shop.yaml "+flags).Err, want, flags)
	}
	require.ErrorContains(t, runLine(sh, "a: [1", "gray set shop.yaml --tag blue").Err, "line 1")
	require.Empty(t, outputOf(sh, "", "gray list -o name"))
	forced := runLine(sh, "a: [1", "gray set shop.yaml --tag blue --force")
	require.NoError(t, forced.Err)
	require.Contains(t, forced.Notes, "warning:")

	outputOf(sh, "sealed", "set cipher-a --data-key k1")
	require.ErrorContains(t, runLine(sh, "other", "gray set cipher-a --tag blue").Err, "--data-key")
	outputOf(sh, "other", "gray set cipher-a --tag blue --data-key k2")
	require.Equal(t, "k2\n", outputOf(sh, "", "gray get cipher-a --jq .dataKey"))
}

func TestGray_FindsLabelsInAnyOrder(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	for _, verb := range []string{"stop", "promote"} {
		outputOf(sh, "a", "gray set shop --label zone=a --label zone.part=b --label tier=web")
		require.Equal(t, "a", outputOf(sh, "", "gray get shop label_zone.part=b,zone=a,tier=web"))
		require.Contains(t, outputOf(sh, "", "gray "+verb+" shop label_zone=a,tier=web,zone.part=b"), "label_tier=web,zone=a,zone.part=b")
	}
}

func TestGray_SaysThatTheMainContentIsMissing(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	outputOf(sh, "a", "set shop")
	require.Empty(t, runLine(sh, "b", "gray set shop --tag blue").Notes)
	s := runLine(sh, "b", "gray set shpo --tag blue")
	require.NoError(t, s.Err)
	require.Contains(t, s.Notes, "shpo in group DEFAULT_GROUP of namespace public has no main content")
}

func TestGray_ImportNamesTheReleasesOfRollcall(t *testing.T) {
	t.Parallel()
	sh, from := startSource(t)
	outputOf(sh, "a", "set shop")
	for _, line := range []string{
		"shop --tag blue", "shop --label zone=a", "shop --address 127.0.0.7", "only --address 127.0.0.7",
		"other --group G --tag red",
	} {
		outputOf(sh, "b", "gray set "+line)
	}
	sh, _ = clitest.Start(t)
	s := runLine(sh, "", "import "+from)
	require.ErrorContains(t, s.Err, "gray releases left out: 5")
	for _, name := range []string{"tag_blue of shop", "label_zone=a of shop", "beta of only", "tag_red of other"} {
		require.Contains(t, s.Notes, name)
	}
	require.Equal(t, "a", outputOf(sh, "", "get shop"))
	s = runLine(sh, "", "import --group G "+from)
	require.ErrorContains(t, s.Err, "gray releases left out: 1")
	require.NotContains(t, s.Notes, "shop")
}

func TestGray_ImportSaysThatReleasesCouldNotBeListed(t *testing.T) {
	t.Parallel()
	sh, from := startSource(t)
	outputOf(sh, "a", "set shop")
	pass := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: from}) }}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/configs/releases") {
			panic(http.ErrAbortHandler)
		}
		pass.ServeHTTP(w, r)
	}))
	defer proxy.Close()
	sh, _ = clitest.Start(t)
	s := runLine(sh, "", "import "+proxy.Listener.Addr().String())
	require.NoError(t, s.Err)
	require.Contains(t, s.Notes, "gray releases could not be listed")
	require.Equal(t, "a", outputOf(sh, "", "get shop"))
}
