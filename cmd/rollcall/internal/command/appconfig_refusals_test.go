package command

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/server"
)

// noise returns a text that compression leaves at about n bytes.
func noise(n int) string {
	raw := make([]byte, n)
	_, _ = rand.Read(raw) // it never fails
	return base64.StdEncoding.EncodeToString(raw)
}

func TestAppConfig_SyntaxErrors_ReachTheAuditFileWithoutContents(t *testing.T) {
	file := filepath.Join(t.TempDir(), "audit.log")
	serveConfigFiles(t, func(c *server.Config) { c.AuditLog = file })
	appconfigExits(t, 0, "syntax", "refuse")
	dir := configFolder(t, "a.yaml", "password: *Hunter1", "a.xml", "<a>x&Hunter4;</a>")
	for _, name := range []string{"a.yaml", "a.xml"} {
		require.ErrorContains(t, appconfigExits(t, 1, "set", name, filepath.Join(dir, name)).err, "Hunter")
		require.ErrorContains(t, appconfigExits(t, 1, "gray", "set", name, filepath.Join(dir, name), "--tag", "blue").err, "Hunter")
	}
	require.Contains(t, appconfigExits(t, 1, "apply", dir).out, "Hunter")
	var audit []byte
	require.Eventually(t, func() bool {
		audit, _ = os.ReadFile(file)
		return strings.Contains(string(audit), "configs/import")
	}, 20*time.Second, 5*time.Millisecond)
	require.Contains(t, string(audit), "content is not valid yaml, line 1, column 11")
	require.NotContains(t, string(audit), "Hunter")
}

func TestAppConfigApply_ZipOfOneFolder_IsAmbiguous(t *testing.T) {
	cl := serveConfigFiles(t)
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	require.NoError(t, w.AddFS(os.DirFS(configFolder(t, "configs2/a.yaml", "a: 2"))))
	require.NoError(t, w.Close())
	flat := filepath.Join(configFolder(t, "flat.zip", packed.String()), "flat.zip")
	appconfigExits(t, 0, "apply", configFolder(t, "a.yaml", "a: 1"))

	require.ErrorContains(t, appconfigExits(t, 1, "apply", flat, "--prune", "--yes").err, "--group DEFAULT_GROUP")
	_, err := cl.ImportConfigs(t.Context(), api.ImportQuery{Prune: true}, bytes.NewReader(packed.Bytes()))
	require.ErrorContains(t, err, "new group")
	require.Contains(t, appconfigExits(t, 3, "diff", flat).errs, "new group")
	require.Equal(t, "a: 1", appconfigExits(t, 0, "get", "a.yaml").out)

	require.Contains(t, appconfigExits(t, 0, "apply", flat, "--group", "DEFAULT_GROUP", "--prune").out, "changed  DEFAULT_GROUP/a.yaml")
	require.Contains(t, appconfigExits(t, 0, "apply", flat, "--dry-run").errs, "new group")
	require.Contains(t, appconfigExits(t, 0, "apply", flat, "--group", "configs2", "--prune").out, "created  configs2/a.yaml")
	require.Empty(t, appconfigExits(t, 0, "apply", flat).errs)
}

func TestAppConfig_FullStore(t *testing.T) {
	serveConfigFiles(t, func(c *server.Config) { c.AppConfigLimit = 1 })
	appconfigExits(t, 0, "apply", configFolder(t, "0.txt", noise(600<<10)))
	require.NotContains(t, piped(t, "status").out, "appconfig-limit")
	appconfigExits(t, 0, "apply", configFolder(t, "1.txt", noise(300<<10)))

	t.Run("status and metric", func(t *testing.T) {
		require.Regexp(t, `(?s)uses \d\d % of --appconfig-limit \(0.9 of 1\).*larger\s+--appconfig-limit`, piped(t, "status").out)
		q, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+os.Getenv("ROLLCALL_SERVER")+"/metrics", nil)
		require.NoError(t, err)
		r, err := http.DefaultClient.Do(q)
		require.NoError(t, err)
		defer r.Body.Close()
		metrics, err := io.ReadAll(r.Body)
		require.NoError(t, err)
		require.True(t, bytes.Contains(metrics, []byte("rollcall_appconfig_limit_bytes 1.048576e+06")))
	})
	t.Run("prune comes last", func(t *testing.T) {
		for _, dir := range []string{configFolder(t, "a", noise(200<<10)), configFolder(t, "a", noise(90<<10), "b", noise(90<<10))} {
			require.ErrorContains(t, appconfigExits(t, 1, "apply", dir, "--prune", "--yes").err, "pruning comes last")
			require.NotContains(t, appconfigExits(t, 1, "apply", dir).err.Error(), "pruning")
		}
	})
	t.Run("dropped history", func(t *testing.T) {
		appconfigExits(t, 0, "remove", "0.txt")
		appconfigExits(t, 0, "apply", configFolder(t, "2.txt", noise(600<<10)))
		require.ErrorContains(t, appconfigExits(t, 1, "restore", "0.txt", "1").err, "was removed, and its previous versions are no longer kept")
		require.ErrorContains(t, appconfigExits(t, 1, "restore", "never", "1").err, "if it was removed, its previous versions are no longer kept")
	})
}

func TestAppConfigCheck_RefusesWhatCannotBePublished(t *testing.T) {
	for want, content := range map[string]string{
		"blank": " \n", "is blank": "", "the limit is 2097152": strings.Repeat("a", 2<<20+1), "after compression": noise(1200 << 10), "not UTF-8": "a: \xc4\xe3",
	} {
		dir := configFolder(t, "a.yaml", content, "a.txt", content)
		out := appconfigExits(t, 1, "check", filepath.Join(dir, "a.yaml"), filepath.Join(dir, "a.txt")).out
		require.Regexp(t, `a.yaml.*`+want+`.*\n.*a.txt.*`+want, out)
	}
}

func TestAppConfigApply_UnreadableContents_SaysThatMoreMayFollow(t *testing.T) {
	serveConfigFiles(t)
	dir := configFolder(t, "a", "\xc4\xe3", "b", strings.Repeat("a", 2<<20+1), "c", "\xc4\xe3", "d.json", "{")
	require.Regexp(t, `(?s)a is not UTF-8.*b has more than.*c is not UTF-8.*more faults may follow`, appconfigExits(t, 1, "apply", dir).err.Error())
}

func TestAppConfig_Errors_DoNotPointToOpenAPI(t *testing.T) {
	serveConfigFiles(t)
	err := typed(t, cli.Terminals{}, "1", "appconfig", "set", "a", "--tags", "1,2,3,4,5,6").err
	require.ErrorContains(t, err, "the limit is 5")
	require.NotContains(t, err.Error(), "openapi")
}

func TestAppConfigApply_MetadataMayEndInYaml(t *testing.T) {
	serveConfigFiles(t)
	appconfigExits(t, 0, "apply", configFolder(t, "G/a", "1", ".metadata.yaml", "metadata: [{group: G, dataId: a, type: json}]"))
	require.Equal(t, "a json\n", appconfigExits(t, 0, "list", "--jq", `.[] | .dataId + " " + .type`).out)
}

func TestAppConfigGet_PrintsTheContentWithAnyOutput(t *testing.T) {
	serveConfigFiles(t)
	appconfigExits(t, 0, "apply", configFolder(t, "a", "text"))
	require.Equal(t, "text", appconfigExits(t, 0, "get", "a", "-o", "json").out)
	require.Contains(t, appconfigExits(t, 0, "get", "--help").out, "also with -o json")
}
