package appconfig_test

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

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

// noise returns a text that compression leaves at about n bytes.
func noise(n int) string {
	raw := make([]byte, n)
	_, _ = rand.Read(raw) // it never fails
	return base64.StdEncoding.EncodeToString(raw)
}

func TestAppConfig_SyntaxErrors_ReachTheAuditFileWithoutContents(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "audit.log")
	sh, _ := clitest.Start(t, func(c *server.Config) { c.AuditLog = file })
	exits(t, sh, 0, "syntax", "refuse")
	dir := configDir(t, "a.yaml", "greeting: *Hunter1", "a.xml", "<a>x&Hunter4;</a>")
	for _, name := range []string{"a.yaml", "a.xml"} {
		require.ErrorContains(t, exits(t, sh, 1, "set", name, filepath.Join(dir, name)).Err, "Hunter")
		require.ErrorContains(t, exits(t, sh, 1, "gray", "set", name, filepath.Join(dir, name), "--tag", "blue").Err, "Hunter")
	}
	require.Contains(t, exits(t, sh, 1, "apply", dir).Out, "Hunter")
	var audit []byte
	clitest.Eventually(t, func() bool {
		audit, _ = os.ReadFile(file)
		return strings.Contains(string(audit), "configs/import")
	})
	require.Contains(t, string(audit), "content is not valid yaml, line 1, column 11")
	require.NotContains(t, string(audit), "Hunter")
}

func TestAppConfigApply_ZipOfOneFolder_IsAmbiguous(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	require.NoError(t, w.AddFS(os.DirFS(configDir(t, "configs2/a.yaml", "a: 2"))))
	require.NoError(t, w.Close())
	flat := filepath.Join(configDir(t, "flat.zip", packed.String()), "flat.zip")
	exits(t, sh, 0, "apply", configDir(t, "a.yaml", "a: 1"))

	require.ErrorContains(t, exits(t, sh, 1, "apply", flat, "--prune", "--yes").Err, "--group DEFAULT_GROUP")
	_, err := node.Admin.ImportConfigs(t.Context(), api.ImportQuery{Prune: true}, bytes.NewReader(packed.Bytes()))
	require.ErrorContains(t, err, "new group")
	require.Contains(t, exits(t, sh, 3, "diff", flat).Notes, "new group")
	require.Equal(t, "a: 1", exits(t, sh, 0, "get", "a.yaml").Out)

	require.Contains(t, exits(t, sh, 0, "apply", flat, "--group", "DEFAULT_GROUP", "--prune").Out, "changed  DEFAULT_GROUP/a.yaml")
	require.Contains(t, exits(t, sh, 0, "apply", flat, "--dry-run").Notes, "new group")
	require.Contains(t, exits(t, sh, 0, "apply", flat, "--group", "configs2", "--prune").Out, "created  configs2/a.yaml")
	require.Empty(t, exits(t, sh, 0, "apply", flat).Notes)
}

func TestAppConfig_FullStore(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t, func(c *server.Config) { c.AppConfigLimit = 1 })
	exits(t, sh, 0, "apply", configDir(t, "0.txt", noise(600<<10)))
	require.NotContains(t, sh.Run("status").Out, "appconfig-limit")
	exits(t, sh, 0, "apply", configDir(t, "1.txt", noise(300<<10)))

	t.Run("status and metric", func(t *testing.T) {
		sh := sh.For(t)
		require.Regexp(t, `(?s)uses \d\d % of --appconfig-limit \(0.9 of 1\).*larger\s+--appconfig-limit`, sh.Run("status").Out)
		q, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+node.HTTPAddr()+"/metrics", nil)
		require.NoError(t, err)
		q.Header.Set("Authorization", "Bearer "+node.Token)
		r, err := http.DefaultClient.Do(q)
		require.NoError(t, err)
		defer r.Body.Close()
		metrics, err := io.ReadAll(r.Body)
		require.NoError(t, err)
		require.True(t, bytes.Contains(metrics, []byte("rollcall_appconfig_limit_bytes 1.048576e+06")))
	})
	t.Run("prune comes last", func(t *testing.T) {
		for _, dir := range []string{configDir(t, "a", noise(200<<10)), configDir(t, "a", noise(90<<10), "b", noise(90<<10))} {
			require.ErrorContains(t, exits(t, sh, 1, "apply", dir, "--prune", "--yes").Err, "pruning comes last")
			require.NotContains(t, exits(t, sh, 1, "apply", dir).Err.Error(), "pruning")
		}
	})
	t.Run("dropped history", func(t *testing.T) {
		exits(t, sh, 0, "remove", "0.txt")
		exits(t, sh, 0, "apply", configDir(t, "2.txt", noise(600<<10)))
		for name, want := range map[string]string{
			"0.txt": "was removed, and its previous versions are no longer kept",
			"never": "if it was removed, its previous versions are no longer kept",
		} {
			_, err := node.Admin.RestoreConfigVersion(t.Context(), configNamed(name), api.ConfigRestore{Position: new(int64(1))})
			require.ErrorContains(t, err, want)
		}
	})
}

func TestAppConfigCheck_RefusesWhatCannotBePublished(t *testing.T) {
	t.Parallel()
	sh := withoutServer(t)
	for want, content := range map[string]string{
		"blank": " \n", "is blank": "", "the limit is 2097152": strings.Repeat("a", 2<<20+1), "after compression": noise(1200 << 10),
		"not UTF-8": "a: \xc4\xe3",
	} {
		dir := configDir(t, "a.yaml", content, "a.txt", content)
		out := exits(t, sh, 1, "check", filepath.Join(dir, "a.yaml"), filepath.Join(dir, "a.txt")).Out
		require.Regexp(t, `a.yaml.*`+want+`.*\n.*a.txt.*`+want, out)
	}
}

func TestAppConfigApply_UnreadableContents_SaysThatMoreMayFollow(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	dir := configDir(t, "a", "\xc4\xe3", "b", strings.Repeat("a", 2<<20+1), "c", "\xc4\xe3", "d.json", "{")
	require.Regexp(t, `(?s)a is not UTF-8.*b has more than.*c is not UTF-8.*more faults may follow`, exits(t, sh, 1, "apply", dir).Err.Error())
}

func TestAppConfig_Errors_DoNotPointToOpenAPI(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	err := sh.Input("1").Run("appconfig", "set", "a", "--tags", "1,2,3,4,5,6").Err
	require.ErrorContains(t, err, "the limit is 5")
	require.NotContains(t, err.Error(), "openapi")
}

func TestAppConfigApply_MetadataMayEndInYaml(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	exits(t, sh, 0, "apply", configDir(t, "G/a", "1", ".metadata.yaml", "metadata: [{group: G, dataId: a, type: json}]"))
	require.Equal(t, "a json\n", exits(t, sh, 0, "list", "--jq", `.[] | .dataId + " " + .type`).Out)
}

func TestAppConfigGet_PrintsTheContentWithAnyOutput(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	exits(t, sh, 0, "apply", configDir(t, "a", "text"))
	require.Equal(t, "text", exits(t, sh, 0, "get", "a", "-o", "json").Out)
	require.Contains(t, exits(t, sh, 0, "get", "--help").Out, "also with -o json")
}
