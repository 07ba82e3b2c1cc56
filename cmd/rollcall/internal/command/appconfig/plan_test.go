package appconfig_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin/admintest"
	"rollcall/naming"
)

// beforeApplying returns the address of a proxy to a node, which calls fn between a plan and its application.
func beforeApplying(t *testing.T, node *clitest.Node, fn func()) string {
	t.Helper()
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node.HTTPAddr()})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("plan") {
			fn()
		}
		r.RemoteAddr = "" // so that the proxy does not name the caller
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestAppConfigApply_Plan(t *testing.T) {
	t.Parallel()
	sh, node := clitest.Start(t)
	sh.AddNamespaces("ask", "race", "skip", "dev", "named", "part", "bad", "api", "link")
	stored := func(namespace string) string { return exits(t, sh, 0, "list", "-n", namespace, "-o", "name").Out }

	t.Run("the question shows it", func(t *testing.T) {
		sh := sh.For(t)
		exits(t, sh, 0, "apply", "-n", "ask", configDir(t, "G/a", "1\n", "G/b", "1\n"))
		dir := configDir(t, "G/a", "2\n")
		exits(t, sh, 0, "gray", "set", "gray", filepath.Join(dir, "G/a"), "-n", "ask", "--group", "G", "--tag", "blue")
		require.Contains(t, exits(t, sh, 3, "diff", dir, "-n", "ask", "--prune").Out, "--- ask/G/gray (gray release")
		s := sh.OnTerminal().Input("y\n").Run("appconfig", "apply", dir, "-n", "ask", "--prune")
		require.NoError(t, s.Err)
		require.Contains(t, s.Notes, "--- ask/G/a (version 1)\n+++ ask/G/a\n@@ -1 +1 @@\n-1\n+2\nchanged  G/a (version 1, 0 listeners)\n"+
			"removed  G/b (version 1, 0 listeners)\nremoved  G/gray (1 gray release, 0 listeners)\nnamespace ask: 1 changed, 2 removed")
		exits(t, sh, 0, "diff", dir, "-n", "ask", "--prune")
	})
	t.Run("a change in between is named", func(t *testing.T) {
		exits(t, sh, 0, "apply", "-n", "race", configDir(t, "G/a", "1"))
		published := make(chan error, 1)
		proxy := beforeApplying(t, node, func() {
			published <- admintest.Publish(t.Context(), node.Admin, naming.ServiceKey{Namespace: "race", Group: "G", Name: "a"},
				admintest.ConfigDetails{Content: "3"})
		})
		s := exits(t, sh, 1, "apply", "-n", "race", configDir(t, "G/a", "2", "G/b", "2"), "--server", proxy, "--force-conflicts")
		require.ErrorContains(t, s.Err, "G/a: planned changed (version 1), now changed (version 2)")
		require.NoError(t, <-published)
		require.Equal(t, "a\n", stored("race"))
	})
	t.Run("a guess removes nothing", func(t *testing.T) {
		exits(t, sh, 0, "apply", configDir(t, "G/%2Egitlab-ci.yml", "a: 1"))
		dir := configDir(t, "G/a", "1", "G/.gitlab-ci.yml", "a: 1")
		for want, flags := range map[string][]string{"is ignored": nil, "--namespace is empty": {"-n", ""}, "--group is empty": {"--group", ""}} {
			require.ErrorContains(t, exits(t, sh, 1, append([]string{"apply", dir, "--prune", "--yes"}, flags...)...).Err, want)
		}
		require.Equal(t, ".gitlab-ci.yml\n", stored("public"))
	})
	t.Run("a skipped file is not pruned", func(t *testing.T) {
		exits(t, sh, 0, "apply", "-n", "skip", configDir(t, "G/blank", "1", "G/gbk", "1", "G/large", "1", "G/old", "1"))
		dir := configDir(t, "G/a", "1", "G/blank", " ", "G/gbk", "\xc4\xe3", "G/large", strings.Repeat("a", 2<<20+1), "G/订单", "1")
		exits(t, sh, 1, "apply", "-n", "skip", dir, "--prune", "--yes")
		s := exits(t, sh, 0, "apply", "-n", "skip", dir, "--prune", "--yes", "--skip-invalid", "--wait")
		require.Contains(t, s.Out, "G/gbk is not UTF-8")
		require.Contains(t, s.Out, "namespace skip: 1 created, 1 removed, 4 skipped")
		require.Equal(t, "a\nblank\ngbk\nlarge\n", stored("skip"))
	})
	t.Run("a dump names its namespaces", func(t *testing.T) {
		dump := filepath.Join(configDir(t, "db.sql", "INSERT INTO config_info (data_id, group_id, content, tenant_id) VALUES "+
			"('a','G','1','dev'), ('b','G','2','prod');"), "db.sql")
		exits(t, sh, 0, "apply", "-n", "dev", configDir(t, "G/old", "1"))
		require.ErrorContains(t, exits(t, sh, 1, "apply", dump, "--prune", "--yes").Err, "Name it with -n")
		require.ErrorContains(t, exits(t, sh, 1, "apply", dump, "-n", "test").Err, "only in dev, prod")
		require.Contains(t, exits(t, sh, 3, "diff", dump, "-n", "prod").Out, "+2")
		s := exits(t, sh, 0, "apply", dump, "-n", "dev", "--prune", "--yes")
		require.Equal(t, "created  G/a\nremoved  G/old\nnamespace dev: 1 created, 1 removed\n", s.Out)
		require.Equal(t, 1, strings.Count(s.Notes, "left out: prod"))
		require.Equal(t, "created  prod/G/b\nnamespace dev: 1 unchanged\nnamespace prod: 1 created\n", exits(t, sh, 0, "apply", dump).Out)

		const twice = "INSERT INTO config_info (data_id, group_id, content, tenant_id, gmt_modified) VALUES " +
			"('d','G','1','','2024-01-01'), ('d','G','2','public','2025-01-01');"
		require.NoError(t, os.WriteFile(dump, []byte(twice), 0o600))
		require.Equal(t, 1, strings.Count(exits(t, sh, 0, "apply", dump).Notes, "warning:"))
		exits(t, sh, 0, "apply", configDir(t, "G/old", "1"))
		require.ErrorContains(t, exits(t, sh, 1, "apply", dump, "-n", "public", "--prune", "--yes").Err, "a complete dump")
	})
	t.Run("a patch or an empty directory destroys nothing", func(t *testing.T) {
		const text = "INSERT IGNORE INTO config_info (data_id, group_id, content, tenant_id) VALUES ('a','G','1','keep');"
		dump := filepath.Join(configDir(t, "db.sql", text), "db.sql")
		exits(t, sh, 0, "apply", dump)
		exits(t, sh, 0, "apply", "-n", "keep", configDir(t, "G/a", "2"))
		require.Contains(t, exits(t, sh, 1, "apply", dump).Out, "INSERT IGNORE")

		dir := configDir(t, "H/b", "1")
		require.NoError(t, os.Mkdir(filepath.Join(dir, "G"), 0o700))
		require.ErrorContains(t, exits(t, sh, 1, "apply", dir, "-n", "keep", "--prune", "--yes").Err, "directory is empty")
	})
	t.Run("an empty variable removes nothing", func(t *testing.T) {
		sh := sh.For(t)
		dir := configDir(t, "G/a", "1")
		sh = sh.With("ROLLCALL_NAMESPACE", "")
		require.ErrorContains(t, exits(t, sh, 1, "apply", dir, "--prune", "--yes").Err, "ROLLCALL_NAMESPACE is empty")
		exits(t, sh, 0, "apply", dir, "--prune", "--yes", "-n", "named")
		sh = sh.With("ROLLCALL_SERVER", "")
		require.ErrorContains(t, exits(t, sh, 1, "apply", dir, "--prune", "--dry-run", "-n", "named").Err, "ROLLCALL_SERVER is empty")
	})
	t.Run("the directory of a group is not the namespace", func(t *testing.T) {
		dir := configDir(t, "SHOP/a", "1", "DEFAULT_GROUP/b", "1")
		exits(t, sh, 0, "apply", dir, "-n", "part")
		for _, group := range []string{"SHOP", "DEFAULT_GROUP"} {
			args := []string{"apply", filepath.Join(dir, group), "-n", "part", "--prune", "--yes"}
			require.ErrorContains(t, exits(t, sh, 1, args...).Err, "--group "+group)
			exits(t, sh, 0, append(args, "--group", group)...)
		}
		link := filepath.Join(t.TempDir(), "current")
		require.NoError(t, os.Symlink(filepath.Join(dir, "SHOP"), link))
		exits(t, sh, 1, "apply", link, "-n", "part", "--prune", "--yes")
		exits(t, sh, 0, "diff", dir, "-n", "part", "--prune")
	})
	t.Run("skipped files alone remove nothing", func(t *testing.T) {
		exits(t, sh, 0, "apply", "-n", "bad", configDir(t, "G/a", "1", "G/b", "1"))
		args := []string{"apply", "-n", "bad", "--prune", "--yes", "--skip-invalid"}
		require.ErrorContains(t, exits(t, sh, 1, append(args, configDir(t, "G/a", " "))...).Err, "every file is skipped")
		exits(t, sh, 0, append(args, configDir(t, "G/a", "1", "G/b \u200b", "1"))...)
		require.Equal(t, "a\nb\n", stored("bad"))
	})
	t.Run("an empty parameter switches off no safeguard", func(t *testing.T) {
		exits(t, sh, 0, "apply", "-n", "api", configDir(t, "G/a", "1"))
		for _, name := range []string{"plan", "dryRun"} {
			address := "http://" + node.HTTPAddr() + "/rollcall/v1/configs?namespace=api&configs=G/a&" + name + "="
			request, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, address, nil)
			require.NoError(t, err)
			request.Header.Set("Authorization", "Bearer "+node.Token)
			response, err := http.DefaultClient.Do(request)
			require.NoError(t, err)
			require.NoError(t, response.Body.Close())
			require.Equal(t, http.StatusBadRequest, response.StatusCode, name)
		}
		require.Equal(t, "a\n", stored("api"))
	})
	t.Run("an export does not write through a link", func(t *testing.T) {
		exits(t, sh, 0, "apply", "-n", "link", configDir(t, "A/a", "1", "G/a", "2"))
		dir := configDir(t, "A/a", "old")
		require.NoError(t, os.Symlink("A", filepath.Join(dir, "G")))
		require.ErrorContains(t, exits(t, sh, 1, "export", dir, "-n", "link", "--force").Err, "is a link")
		content, err := os.ReadFile(filepath.Join(dir, "A", "a"))
		require.NoError(t, err)
		require.Equal(t, "old", string(content))
	})
}
