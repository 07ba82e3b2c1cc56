package adminapi

import (
	"archive/zip"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/bundle"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
)

// importFiles sends a zip with pairs of name and content.
func (n *node) importFiles(t *testing.T, query string, login http.Header, pairs ...string) response {
	t.Helper()
	var out strings.Builder
	w := zip.NewWriter(&out)
	for pair := range slices.Chunk(pairs, 2) {
		f, err := w.Create(pair[0])
		require.NoError(t, err)
		_, err = f.Write([]byte(pair[1]))
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return n.send(t, "POST /rollcall/v1/configs/import?"+query, login, "application/zip", out.String())
}

// requireActions checks the status, and the outcomes as "ACTION GROUP/DATAID".
func (r response) requireActions(t *testing.T, status int, want ...string) api.Imported {
	t.Helper()
	require.Equal(t, status, r.status, r.body)
	var stopped api.ImportError
	into := any(&stopped)
	if status == http.StatusOK {
		into = &stopped.Result
	}
	require.NoError(t, json.Unmarshal([]byte(r.body), into))
	var got []string
	for _, i := range stopped.Result.Items {
		got = append(got, i.Action+" "+i.Group+"/"+i.DataID)
	}
	require.Equal(t, want, got, r.body)
	return stopped.Result
}

// exportedFiles returns GROUP/DATAID=CONTENT for each file of an export.
func (n *node) exportedFiles(t *testing.T, query string, login http.Header) (files []string) {
	t.Helper()
	r := n.do(t, "GET /rollcall/v1/configs/export?"+query, login, nil)
	require.Equal(t, http.StatusOK, r.status, r.body)
	require.Equal(t, "application/zip", r.header.Get("Content-Type"))
	b, err := bundle.ReadZip(strings.NewReader(r.body), int64(len(r.body)), bundle.Options{})
	require.NoError(t, err)
	for _, f := range b.Files {
		content, err := f.Content()
		require.NoError(t, err)
		files = append(files, f.Path+"="+content)
	}
	return files
}

// withFiles lets the store of a node see its own writes.
func withFiles(n *node) *node {
	n.persistent.Listen(n.backend.Configs.Changed)
	return n
}

func TestImport_Policies(t *testing.T) {
	n := withFiles(start(t))
	n.importFiles(t, "", nil, "G/a", "1", "G/b", "1").requireActions(t, 200, "created G/a", "created G/b")
	next := []string{"G/new", "1", "G/a", "1", "G/b", "2"}

	r := n.importFiles(t, "", nil, next...)
	r.requireError(t, 409, api.CodeConflict, "nothing was written: the check refuses G/b")
	r.requireActions(t, 409, "pending G/new", "unchanged G/a", "refused G/b")
	n.importFiles(t, "policy=overwrite&dryRun=true", nil, next...).requireActions(t, 200, "created G/new", "unchanged G/a", "changed G/b")
	require.Equal(t, []string{"G/a=1", "G/b=1"}, n.exportedFiles(t, "", nil))

	n.importFiles(t, "policy=skip", nil, next...).requireActions(t, 200, "created G/new", "skipped G/a", "skipped G/b")
	n.importFiles(t, "policy=overwrite&note=why", nil, next...).requireActions(t, 200, "unchanged G/new", "unchanged G/a", "changed G/b")
	v, err := n.backend.Configs.Get(t.Context(), naming.ServiceKey{Namespace: "public", Group: "G", Name: "b"})
	require.NoError(t, err)
	require.Equal(t, []any{"2", "why", int64(2)}, []any{v.Content, v.Note, v.Number})
}

func TestImport_FaultyFiles_AreAllNamedAndNothingIsWritten(t *testing.T) {
	n := withFiles(start(t))
	files := []string{"G/good", "1", "G/a.json", "{\n\"a\": secret}", "G/b.yaml", "a: [", "G/c d", "1", "G/empty", ""}
	r := n.importFiles(t, "", nil, files...)
	r.requireError(t, 400, api.CodeInvalid, "G/a.json (line 2, column 6), G/b.yaml (line ")
	result := r.requireActions(t, 400, "pending G/good", "refused G/a.json", "refused G/b.yaml", "refused G/c d", "refused G/empty")
	require.Equal(t, 2, result.Items[1].Line)
	require.Empty(t, n.backend.Configs.Counts())

	result = n.importFiles(t, "force=true", nil, files[:4]...).requireActions(t, 200, "created G/good", "created G/a.json")
	require.Contains(t, result.Items[1].Problem, "line 2")
}

func TestImport_SkipRefused_LeavesOutOnlyFaultyFiles(t *testing.T) {
	n := withFiles(start(t))
	n.importFiles(t, "", nil, "G/a.json", "{}").requireActions(t, 200, "created G/a.json")
	files := []string{"G/a.json", "{\n\"a\": secret}", "G/good", "1"}
	n.importFiles(t, "policy=overwrite&skipInvalid=true", nil, files...).
		requireActions(t, 400, "refused G/a.json", "pending G/good")

	const query = "policy=overwrite&prune=true&skipRefused=true"
	plan := n.importFiles(t, query+"&dryRun=true", nil, files...).
		requireActions(t, 200, "created G/good", "skipped G/a.json")
	require.Equal(t, 2, plan.Items[1].Line)
	n.importFiles(t, query+"&plan="+plan.Plan, nil, files...).requireActions(t, 200, "created G/good", "skipped G/a.json")
	require.Equal(t, []string{"G/a.json={}", "G/good=1"}, n.exportedFiles(t, "", nil))

	r := n.importFiles(t, query, nil, files[:2]...)
	r.requireError(t, 400, api.CodeInvalid, "every file is skipped, such as a.json: it has a syntax error in line 2")
	n.importFiles(t, "skipRefused=true", nil, "G/good", "2").requireActions(t, 409, "refused G/good")
	n.importFiles(t, query+"&force=true", nil, files...).requireActions(t, 200, "changed G/a.json", "unchanged G/good")
}

func TestImport_BadRequests(t *testing.T) {
	n := withFiles(start(t))
	n.send(t, "POST /rollcall/v1/configs/import", nil, "application/zip", "a: 1").requireError(t, 400, api.CodeInvalid, "not a zip")
	n.importFiles(t, "prune=true", nil).requireError(t, 400, api.CodeInvalid, "no configuration")
	n.importFiles(t, "policy=merge", nil, "G/a", "1").requireError(t, 400, api.CodeInvalid, "abort, skip or overwrite")
	n.importFiles(t, "namespace=a+b", nil, "G/a", "1").requireError(t, 400, api.CodeInvalid, "namespace")
	n.importFiles(t, "group=*&prune=true", nil, "G/a", "1").requireError(t, 400, api.CodeInvalid, "group")
	n.importFiles(t, "group=H&prune=true", nil, "G/a", "1", ".metadata.yml", "metadata: []").requireError(t, 400, api.CodeInvalid, "1 in other groups")
	n.importFiles(t, "group=H&dryRun=true", nil, "G/a", "1").requireActions(t, 200, "created H/a") // without metadata, G may be no group
	n.importFiles(t, "", nil, "G/a", strings.Repeat("x", bundle.MaxFileSize+1)).requireError(t, 413, api.CodeLimit, "G/a")
	r := n.importFiles(t, "", nil, "G/a", "1", ".metadata.yml", "metadata: [{group: G, dataId: a, type: ymal}]")
	require.Contains(t, r.requireActions(t, 400, "refused G/a").Items[0].Problem, `"ymal"`)
	require.Empty(t, n.backend.Configs.Counts())
}

func TestImport_EncryptedContent_NeedsItsKey(t *testing.T) {
	n := withFiles(start(t))
	withKey := func(key string) string { return "metadata: [{group: G, dataId: a, encryptedDataKey: '" + key + "'}]" }
	n.importFiles(t, "", nil, "G/a", "1", ".metadata.yml", withKey("k")).requireActions(t, 200, "created G/a")
	n.importFiles(t, "policy=overwrite", nil, "G/a", "1").requireActions(t, 200, "unchanged G/a")
	n.importFiles(t, "policy=overwrite", nil, "G/a", "2").requireActions(t, 400, "refused G/a")
	n.importFiles(t, "policy=overwrite", nil, "G/a", "2", ".metadata.yml", withKey("")).requireActions(t, 200, "changed G/a")
}

func TestImport_Prune(t *testing.T) {
	n := withFiles(start(t))
	n.addNamespaces(t, "other")
	for _, namespace := range []string{"public", "other"} {
		require.Equal(t, 200, n.importFiles(t, "namespace="+namespace, nil, "G/a", "1", "G/b", "1", "H/c", "1").status)
	}
	n.importFiles(t, "prune=true&dryRun=true", nil, "G/a", "1").requireActions(t, 200, "unchanged G/a", "removed G/b", "removed H/c")
	n.importFiles(t, "prune=true&maxRemoved=1", nil, "G/a", "1").requireError(t, 409, api.CodeConflict, "would remove 2")
	n.importFiles(t, "prune=true", nil, "G/a", "1", "H/c", "1", "G/x/b", "1").requireError(t, 400, api.CodeInvalid, "G/x/b")
	n.importFiles(t, "prune=true", nil, "G/x.json", "{").requireActions(t, 400, "refused G/x.json", "pending G/a", "pending G/b", "pending H/c")
	require.Len(t, n.exportedFiles(t, "", nil), 3)

	n.importFiles(t, "prune=true&group=G", nil, "a", "1", "H/d", "1").requireActions(t, 200, "unchanged G/a", "removed G/b")
	require.Equal(t, []string{"G/a=1", "H/c=1"}, n.exportedFiles(t, "", nil))
	require.Len(t, n.exportedFiles(t, "namespace=other", nil), 3)
}

func TestImport_FailureInTheMiddle_SaysWhatWasWritten(t *testing.T) {
	n := withFiles(start(t))
	require.Equal(t, 200, n.importFiles(t, "", nil, "G/old", "1").status)
	n.persistent.Interrupt(func() { // the second write fails
		n.persistent.Interrupt(func() { n.persistent.Fail(consistency.ErrNoLeader) })
	})
	r := n.importFiles(t, "prune=true", nil, "G/new", "1")
	r.requireError(t, 503, api.CodeUnavailable, "stopped with 1 written, 1 failed and 0 pending")
	r.requireActions(t, 503, "created G/new", "failed G/old")
	n.persistent.Fail(nil)
	n.importFiles(t, "prune=true", nil, "G/new", "1").requireActions(t, 200, "unchanged G/new", "removed G/old")
}

func TestExport_Selects(t *testing.T) {
	n := withFiles(start(t))
	require.Equal(t, 200, n.importFiles(t, "", nil, "G/a.yaml", "a: 1", "G/b", "2", "H/a.yaml", "a: 3").status)
	require.Equal(t, []string{"G/a.yaml=a: 1", "G/b=2"}, n.exportedFiles(t, "group=G", nil))
	require.Equal(t, []string{"G/a.yaml=a: 1", "H/a.yaml=a: 3"}, n.exportedFiles(t, "dataId=*.yaml", nil))
	require.Equal(t, []string{"G/b=2", "H/a.yaml=a: 3"}, n.exportedFiles(t, "configs=H/a.yaml,G/b", nil))
	get := func(query string) response { return n.do(t, "GET /rollcall/v1/configs/export?"+query, nil, nil) }
	get("configs=G/b,G/c").requireError(t, 404, api.CodeNotFound, "no configuration G/c")
	get("namespace=none").requireError(t, 404, api.CodeNotFound, "no configuration")
	get("configs=b").requireError(t, 400, api.CodeInvalid, "GROUP/DATAID")
	get("configs=G/b&group=G").requireError(t, 400, api.CodeInvalid, "combined")
}

func TestClone_CopiesAllAttributes(t *testing.T) {
	n := withFiles(start(t))
	n.addNamespaces(t, "test")
	k := naming.ServiceKey{Namespace: "public", Group: "G", Name: "a"}
	original := appconfig.Config{Content: "1", Type: "json", Description: "d", App: "shop", Tags: "x,y", DataKey: "k", Use: "u", Effect: "e", Schema: "s"}
	_, err := n.backend.Configs.Set(t.Context(), k, original, appconfig.Write{})
	require.NoError(t, err)
	clone := func(query string) response { return n.do(t, "POST /rollcall/v1/configs/clone?"+query, nil, nil) }
	clone("to=public").requireError(t, 400, api.CodeInvalid, "another namespace")
	clone("to=test&dryRun=true").requireActions(t, 200, "created G/a")
	clone("to=test").requireActions(t, 200, "created G/a")
	clone("to=test").requireActions(t, 200, "unchanged G/a")
	k.Namespace = "test"
	v, err := n.backend.Configs.Get(t.Context(), k)
	require.NoError(t, err)
	original.CreatedMs, original.ModifiedMs, original.User, original.From = v.CreatedMs, v.ModifiedMs, v.User, v.From
	require.Equal(t, original, v.Config)
}

func TestConfigFiles_RightsCountForEachConfiguration(t *testing.T) {
	n := withFiles(guarded(t))
	n.addNamespaces(t, "shop")
	require.NoError(t,
		n.backend.Accounts.AddRule(t.Context(), n.backend.Router.Direct(), "team", "public:G:config/*", "rw"))
	require.NoError(t, n.backend.Accounts.AddUser(t.Context(), "team", "", "team"))
	admin, team, shop := n.login(t, "admin"), n.login(t, "team"), n.login(t, "shop")
	require.Equal(t, 200, n.importFiles(t, "", admin, "G/a", "1", "H/hidden", "2").status)

	for _, r := range []response{
		n.do(t, "GET /rollcall/v1/configs/export", team, nil),
		n.do(t, "GET /rollcall/v1/configs/export?configs=G/a,H/x", team, nil),
		n.importFiles(t, "", team, "G/b", "1", "H/b", "1"),
		n.importFiles(t, "prune=true&dryRun=true", team, "G/a", "1"),
		n.do(t, "POST /rollcall/v1/configs/clone?to=shop", shop, nil),
		n.do(t, "POST /rollcall/v1/configs/clone?to=shop&group=G", team, nil),
	} {
		r.requireError(t, 403, api.CodeForbidden, "")
		require.NotContains(t, r.body, "hidden")
	}
	require.Equal(t, map[string]int{"public": 2}, n.backend.Configs.Counts())
	require.Equal(t, []string{"G/a=1"}, n.exportedFiles(t, "group=G", team))
	require.Equal(t, []string{"G/a=1"}, n.exportedFiles(t, "partial=true", team))
	n.importFiles(t, "prune=true&group=G", team, "G/b", "1").requireActions(t, 200, "created G/b", "removed G/a")
}

func TestImport_StalledUploadsBlockNobody(t *testing.T) {
	n := withFiles(start(t))
	for range 3 {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", n.address)
		require.NoError(t, err)
		defer func() { _ = conn.Close() }()
		require.NoError(t, conn.SetDeadline(time.Now().Add(wait)))
		_, err = io.WriteString(conn, "POST /rollcall/v1/configs/import HTTP/1.1\r\nHost: "+n.address+
			"\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\nPK")
		require.NoError(t, err)
		_, err = conn.Read(make([]byte, 1)) // 100 Continue: the handler reads the body
		require.NoError(t, err)
	}
	n.importFiles(t, "", nil, "G/a", "1").requireActions(t, 200, "created G/a")
	require.Equal(t, api.CodeUnavailable, translate(transfer.ErrBusy).Code)
}
