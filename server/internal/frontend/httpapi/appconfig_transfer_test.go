package httpapi

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"rollcall/internal/config/contents"

	"github.com/stretchr/testify/require"

	"rollcall/internal/config/bundle"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
)

const (
	importV1 = "/nacos/v1/cs/configs?import=true"
	importV3 = "/nacos/v3/admin/cs/config/import?"
	exportV1 = "GET /nacos/v1/cs/configs?exportV2=true"
	cloneV1  = "/nacos/v1/cs/configs?clone=true&tenant="
)

// zipOf packs names and contents in turn, without compression.
func zipOf(t *testing.T, files ...string) string {
	t.Helper()
	var out strings.Builder
	w := zip.NewWriter(&out)
	for n := 0; n < len(files); n += 2 {
		f, err := w.CreateHeader(&zip.FileHeader{Name: files[n]})
		require.NoError(t, err)
		_, err = io.WriteString(f, files[n+1])
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return out.String()
}

func unzip(t *testing.T, r response) map[string]string {
	t.Helper()
	require.Equal(t, http.StatusOK, r.status, r.body)
	archive, err := zip.NewReader(strings.NewReader(r.body), int64(len(r.body)))
	require.NoError(t, err)
	files := make(map[string]string)
	for _, f := range archive.File {
		content, err := f.Open()
		require.NoError(t, err)
		b, err := io.ReadAll(content)
		require.NoError(t, err)
		files[f.Name] = string(b)
	}
	return files
}

func (n *node) postBody(t *testing.T, target, contentType, body string, header http.Header) response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+n.listener.Addr().String()+target, strings.NewReader(body))
	require.NoError(t, err)
	req.Header.Set("Content-Type", contentType)
	maps.Copy(req.Header, header)
	transport := new(http.Transport)
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return response{resp.StatusCode, string(b), resp.Header}
}

// upload posts a multipart form of names and values in turn.
func (n *node) upload(t *testing.T, target string, header http.Header, parts ...string) response {
	t.Helper()
	var body bytes.Buffer
	w := multipart.NewWriter(&body)
	for i := 0; i < len(parts); i += 2 {
		require.NoError(t, w.WriteField(parts[i], parts[i+1]))
	}
	require.NoError(t, w.Close())
	return n.postBody(t, target, w.FormDataContentType(), body.String(), header)
}

func keyAt(path string) naming.ServiceKey {
	parts := strings.Split(path, "/")
	return naming.ServiceKey{Namespace: parts[0], Group: parts[1], Name: parts[2]}
}

// putConfig stores NAMESPACE/GROUP/DATAID, and returns its id.
func (n *node) putConfig(t *testing.T, path string, c appconfig.Config) string {
	t.Helper()
	_, err := n.backend.Configs.Set(t.Context(), keyAt(path), c, appconfig.Write{})
	require.NoError(t, err)
	return fmt.Sprint(appconfig.ID(keyAt(path)))
}

// storedConfig returns NAMESPACE/GROUP/DATAID, which is empty if it does not exist.
func (n *node) storedConfig(t *testing.T, path string) appconfig.Version {
	t.Helper()
	v, err := n.backend.Configs.Get(t.Context(), keyAt(path))
	require.NoError(t, err)
	if v == nil {
		return appconfig.Version{}
	}
	return *v
}

func (n *node) addNamespace(t *testing.T, id string) {
	t.Helper()
	require.NoError(t, n.registry.CreateNamespace(t.Context(), n.router.Direct(), naming.Namespace{ID: id, Name: id}))
}

func TestExport_ListsAnEmptyAppName(t *testing.T) {
	n := start(t)
	n.putConfig(t, "public/g/a", appconfig.Config{Content: "1"})
	require.Contains(t, unzip(t, n.do(t, exportV1, nil, nil))[".metadata.yml"], `appName: ""`)
}

func TestImport_Policies(t *testing.T) {
	const b, c = `[{"dataId":"b","group":"g"}]`, `[{"dataId":"c","group":"g"}]`
	for policy, want := range map[string][2]string{
		"":          {`{"succCount":1,"skipCount":1,"failData":` + b + `,"skipData":` + c + `}`, "1,old,"},
		"SKIP":      {`{"succCount":2,"skipCount":1,"skipData":` + b + `}`, "1,old,3"},
		"OVERWRITE": {`{"succCount":3,"skipCount":0}`, "1,2,3"},
	} {
		n := start(t)
		n.putConfig(t, "public/g/b", appconfig.Config{Content: "old", Tags: "kept"})
		r := n.upload(t, importV1+"&src_user=ann", nil, "file", zipOf(t, "g/a", "1", "g/b", "2", "g/c", "3"), "policy", policy)
		require.JSONEq(t, `{"code":200,"message":"import success","data":`+want[0]+`}`, r.body)
		first, second := n.storedConfig(t, "public/g/a"), n.storedConfig(t, "public/g/b")
		require.Equal(t, want[1], first.Content+","+second.Content+","+n.storedConfig(t, "public/g/c").Content)
		require.Equal(t, []string{"ann", "127.0.0.1", "import", "kept"}, []string{first.User, first.From, first.Note, second.Tags})
	}
}

func TestTransfer_EveryExportImportsOnEveryPath(t *testing.T) {
	n := start(t)
	original := appconfig.Config{Content: "\ufeff名: 1\r\n", Type: "yaml", App: "shop", Description: "第一: #1", DataKey: "k"}
	n.putConfig(t, "src/g/a.yaml", original)
	for e, export := range []string{
		"GET /nacos/v1/cs/configs?export=true&tenant=src", exportV1 + "&tenant=src&ids=",
		"GET /nacos/v3/admin/cs/config/export?namespaceId=src", "GET /v3/console/cs/config/export2?namespaceId=src",
	} {
		exported := n.do(t, export, nil, nil)
		require.Regexp(t, `^attachment;filename=nacos_config_export_\d{14}\.zip$`, exported.header.Get("Content-Disposition"))
		for i, target := range []string{importV1 + "&namespace=", importV1 + "&tenant=", importV3 + "namespaceId=", "/v3/console/cs/config/import?namespaceId="} {
			namespace := fmt.Sprint("n", e, "-", i)
			n.addNamespace(t, namespace)
			require.Contains(t, n.upload(t, target+namespace, nil, "file", exported.body).body, `"data":{"succCount":1,"skipCount":0}`)
			got, want := n.storedConfig(t, namespace+"/g/a.yaml").Config, original
			if e == 0 {
				want.Description = ""
			}
			want.CreatedMs, want.ModifiedMs, want.From = got.CreatedMs, got.ModifiedMs, got.From
			require.Equal(t, want, got, "%s, %s", export, target)
		}
	}
}

func TestImport_NamespaceWithConfigurations_NeedNotBeCreated(t *testing.T) {
	n := start(t)
	n.putConfig(t, "dev/g/a", appconfig.Config{Content: "1"})
	require.Contains(t, n.upload(t, importV1+"&namespace=dev", nil, "file", zipOf(t, "g/b", "2")).body, `"succCount":1`)
}

func TestImport_HandMadeZipAndUnrecognizedEntries(t *testing.T) {
	n := start(t)
	n.putConfig(t, "public/g/a", appconfig.Config{Content: "old", Description: "old", DataKey: "old"})
	r := n.upload(t, importV3+"policy=OVERWRITE", nil, "file", zipOf(t, "x/", "", "x/g/a", "1", "x/g/b", "2", "x/readme", "3", "__MACOSX/x/g/._a", "4",
		"x/.metadata.yml", "metadata:\n- {group: g, dataId: a, type: json}\n- {group: g, dataId: c, type: text}\n"))
	require.JSONEq(t, `{"code":0,"message":"success","data":{"succCount":1,"skipCount":0,"unrecognizedCount":3,"unrecognizedData":[
		{"itemName":"Item not found in metadata: x/g/b"},{"itemName":"x/readme"},{"itemName":"Item not found in file: g/c"}]}}`, r.body)
	a := n.storedConfig(t, "public/g/a")
	require.Equal(t, []string{"1", "json", "", ""}, []string{a.Content, a.Type, a.Description, a.DataKey})
}

func TestImport_RefusalsWriteNothing(t *testing.T) {
	n := start(t)
	require.NoError(t, n.backend.Configs.SetSyntaxMode(t.Context(), n.router.Direct(), "public", appconfig.SyntaxRefuse))
	with := func(name, content string) []string { return []string{"file", zipOf(t, "g/good", "1", name, content)} }
	good := with("g/b", "1")
	for _, x := range []struct {
		target string
		parts  []string
		status int
		want   string
	}{
		{importV1 + "&namespace=none", good, 200, `{"code":100001,"message":"目标 namespace 不存在: no namespace has the id none.`},
		{importV3 + "namespaceId=none", good, 200, `{"code":22001,"message":"namespace not exist: no namespace has the id none.`},
		{importV3 + "namespaceId=none", good, 200, `rollcall namespace add none","data":{"succCount":0}}`},
		{importV1, with(".metadata.yml", "{["), 200, `"code":100002`},
		{importV3, []string{"file", good[1][:len(good[1])-30]}, 200, `"code":100004`},
		{importV3, with("g/gbk", "\xc4\xe3"), 200, `"code":100004`},
		{importV3, with("g/good", "2"), 200, `"code":100004`},
		{importV3, []string{"file", zipOf(t)}, 200, `"code":100005`},
		{importV3, []string{"other", "1"}, 200, `"data":{}`},
		{importV3, append(good, good...), 400, "several parts named file"},
		{importV3 + "policy=MERGE", good, 400, "MERGE"},
		{importV3, with("g/a b", "1"), 400, `"code":20002`},
		{importV1, with("g/empty", ""), 400, "g/empty"},
		{importV1, with("g/broken.json", "{"), 400, "Of 2 configurations, 1 failed and 0 were written"},
		{importV3, with("g/large", strings.Repeat("x", contents.MaxSize+1)), 413, "g/large"},
		{importV3, []string{"file", strings.Repeat("PK\x01\x02", 300_001)}, 413, "entries"},
		{importV3, []string{"file", strings.Repeat("x", transfer.MaxUpload+1)}, 413, "Divide it"},
		{importV3, append(good, "other", strings.Repeat("x", web.MaxForm+1)), 413, "The fields of the form"},
	} {
		r := n.upload(t, x.target, nil, x.parts...)
		require.Equal(t, x.status, r.status, "%s: %.300s", x.want, r.body)
		require.Contains(t, r.body, x.want)
		require.Empty(t, n.backend.Configs.Counts(), x.want)
	}
	require.Contains(t, n.do(t, "POST "+importV1, nil, nil).body, `"code":100005`)
	require.Equal(t, 400, n.postBody(t, importV1, "multipart/form-data; boundary=x", "--x\r\nContent-Disposition: form-data; name=file\r\n\r\nPK", nil).status)
}

func TestImport_LoginInAnyPlace(t *testing.T) {
	n, token := guarded(t)
	n.addNamespace(t, "shop")
	header := token("shop")
	secret := strings.TrimPrefix(header.Get("Authorization"), "Bearer ")
	content := strings.Repeat("x", contents.MaxSize)
	small, large := zipOf(t, "g/a", "1"), zipOf(t, "g/a", content, "g/b", content)
	const target = importV1 + "&namespace=shop&policy=OVERWRITE&src_user=other"
	for _, r := range []response{
		n.upload(t, target, nil, "file", small, "accessToken", secret),
		n.upload(t, target, header, "file", large),
		n.upload(t, target+"&accessToken="+url.QueryEscape(secret), nil, "file", large),
		n.upload(t, target, nil, "accessToken", secret, "file", large),
	} {
		require.Contains(t, r.body, "import success")
	}
	require.Equal(t, "shop", n.storedConfig(t, "shop/g/b").User)
	require.Equal(t, 403, n.upload(t, target, nil, "file", small).status)
	r := n.upload(t, target, nil, "file", zipOf(t, "g/a", content), "accessToken", secret)
	require.Equal(t, 413, r.status)
	require.Contains(t, r.body, "before the part file")
}

func TestTransfer_NeedsTheRightToEachConfiguration(t *testing.T) {
	n, token := guarded(t)
	require.NoError(t, n.guard.AddRule(t.Context(), n.router.Direct(), "team", "public:mine:*", "rw"))
	require.NoError(t, n.guard.AddUser(t.Context(), "team", "", "team"))
	team := token("team")
	mine, other := n.putConfig(t, "public/mine/a", appconfig.Config{Content: "1"}), n.putConfig(t, "public/other/a", appconfig.Config{Content: "2"})
	clone := func(header http.Header, id, group string) response {
		return n.postBody(t, cloneV1, jsonType, `[{"cfgId":`+mine+`,"dataId":"b"},{"cfgId":`+id+`,"dataId":"c","group":"`+group+`"}]`, header)
	}
	for i, r := range []response{
		n.do(t, exportV1, nil, nil), n.do(t, exportV1, team, nil), n.do(t, exportV1+"&group=other", team, nil),
		n.do(t, exportV1+"&group=mine&ids="+mine+","+other, team, nil),
		n.upload(t, importV1, team, "file", zipOf(t, "mine/b", "1", "other/b", "1")),
		n.upload(t, importV1, token("reader"), "file", zipOf(t, "mine/b", "1")),
		clone(team, other, "mine"), clone(team, mine, "other"), clone(token("reader"), mine, "mine"),
	} {
		require.Equal(t, 403, r.status, i)
	}
	require.Equal(t, map[string]int{"public": 2}, n.backend.Configs.Counts())
	require.Contains(t, unzip(t, n.do(t, exportV1+"&group=mine", team, nil)), "mine/a")
	require.Contains(t, unzip(t, n.do(t, exportV1+"&ids="+mine, team, nil)), "mine/a")
	require.Contains(t, clone(team, mine, "mine").body, `"succCount":2`)
}

func TestExport_Selection(t *testing.T) {
	n := start(t)
	a := n.putConfig(t, "public/g/a.yaml", appconfig.Config{Content: "1", App: "shop"})
	n.putConfig(t, "public/g/b", appconfig.Config{Content: "2"})
	n.putConfig(t, "public/h/c.yaml", appconfig.Config{Content: "3"})
	elsewhere := n.putConfig(t, "dev/g/a.yaml", appconfig.Config{Content: "4"})
	for query, want := range map[string]string{
		"": "123", "group=g": "12", "dataId=*.yaml": "13", "appName=shop": "1", "tenant=dev": "4", "dataId=a": "", "ids=7": "", "group=h&ids=7," + elsewhere: "4",
	} {
		files := unzip(t, n.do(t, exportV1+"&"+query, nil, nil))
		require.Equal(t, want, files["g/a.yaml"]+files["g/b"]+files["h/c.yaml"], query)
		require.Len(t, files, len(want)+1, query)
	}
	for _, ids := range []string{"x", "-1", a + "," + elsewhere} {
		require.Equal(t, 400, n.do(t, exportV1+"&ids="+ids, nil, nil).status, ids)
	}
}

func TestExport_HasAllAcknowledgedWrites(t *testing.T) {
	n := start(t)
	n.persistent.wait = func() error {
		n.persistent.wait = func() error { return nil }
		_, err := n.backend.Configs.Set(t.Context(), keyAt("public/g/late"), appconfig.Config{Content: "1"}, appconfig.Write{})
		return err
	}
	require.Contains(t, unzip(t, n.do(t, exportV1, nil, nil)), "g/late")
}

func TestExport_BreaksOffAfterAnError(t *testing.T) {
	n := start(t)
	var random strings.Builder
	for random.Len() < 1<<20 {
		random.WriteString(rand.Text())
	}
	for _, id := range []string{"a", "b"} {
		n.putConfig(t, "public/g/"+id, appconfig.Config{Content: random.String()})
	}
	w := &failingAfterFirst{header: make(http.Header), fail: func() {
		require.NoError(t, n.backend.Configs.Remove(t.Context(), keyAt("public/g/b"), appconfig.Write{}))
		n.persistent.wait = func() error { return errors.New("no leader") } // so the node cannot confirm the absence
	}}
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "/nacos/v1/cs/configs?exportV2=true", nil)
	require.NoError(t, err)
	require.PanicsWithError(t, http.ErrAbortHandler.Error(), func() { n.paths()[transferV1]["GET"].Serve(w, r) })
	_, err = zip.NewReader(bytes.NewReader(w.Bytes()), int64(w.Len()))
	require.ErrorIs(t, err, zip.ErrFormat)
}

// failingAfterFirst is a response that causes a failure when its first bytes are written.
type failingAfterFirst struct {
	bytes.Buffer
	header http.Header
	fail   func()
}

func (w *failingAfterFirst) Header() http.Header { return w.header }

func (*failingAfterFirst) WriteHeader(int) {}

func (w *failingAfterFirst) Write(p []byte) (int, error) {
	if w.Len() == 0 {
		w.fail()
	}
	return w.Buffer.Write(p)
}

func TestClone_CopiesAllButTags(t *testing.T) {
	n := start(t)
	id := n.putConfig(t, "public/g/a", appconfig.Config{Content: "{}", Type: "json", App: "shop", Description: "d", Tags: "t"})
	for i, x := range [][2]string{
		{cloneV1, `"cfgId":"` + id + `","dataId":"b"`},
		{"/nacos/v3/admin/cs/config/clone?namespaceId=", `"configId":` + id + `,"targetDataId":"b","targetGroupName":""`},
		{"/v3/console/cs/config/clone?namespaceId=public&targetNamespaceId=", `"cfgId":` + id + `,"dataId":"b","group":"g"`},
	} {
		namespace := fmt.Sprint("n", i)
		n.addNamespace(t, namespace)
		body := `[{"cfgId":7},null,{` + x[1] + `}]`
		require.Contains(t, n.postBody(t, x[0]+namespace, form, body, nil).body, `"data":{"succCount":1,"skipCount":0}`)
		require.Contains(t, n.postBody(t, x[0]+namespace, jsonType, body, nil).body, `"failData":[{"dataId":"b","group":"g"}]`)
		c := n.storedConfig(t, namespace+"/g/b")
		require.Equal(t, []string{"{}", "json", "shop", "d", "", "clone"}, []string{c.Content, c.Type, c.App, c.Description, c.Tags, c.Note})
	}
	for body, want := range map[string]string{`[]`: "100006", `[{"cfgId":7}]`: "100005", `{}`: "JSON array", `[{}]`: "cfgId", `[{"cfgId":` + id + `,"dataId":"a b"}]`: "0 were written"} {
		require.Contains(t, n.postBody(t, cloneV1, jsonType, body, nil).body, want)
	}
	require.Equal(t, 400, n.postBody(t, "/nacos/v1/cs/configs?clone=true", jsonType, `[{"cfgId":`+id+`}]`, nil).status)
}

func TestClone_SwapsConfigurations(t *testing.T) {
	n := start(t)
	a, b := n.putConfig(t, "public/g/a", appconfig.Config{Content: "1"}), n.putConfig(t, "public/g/b", appconfig.Config{Content: "2"})
	r := n.postBody(t, cloneV1+"&policy=OVERWRITE", jsonType, `[{"cfgId":`+a+`,"dataId":"b"},{"cfgId":`+b+`,"dataId":"a"}]`, nil)
	require.Contains(t, r.body, `"succCount":2`)
	require.Equal(t, "21", n.storedConfig(t, "public/g/a").Content+n.storedConfig(t, "public/g/b").Content)
}

func TestTransfer_MisplacedSelectorIsNoPlainCall(t *testing.T) {
	n := start(t)
	const publish = "POST /nacos/v1/cs/configs?group=g&dataId=a&content=1"
	for _, r := range []response{
		n.do(t, publish, nil, url.Values{"import": {"true"}}), n.do(t, publish+"&export=true", nil, nil), n.do(t, publish+"&clone=ture", nil, nil),
	} {
		require.Equal(t, 400, r.status, r.body)
	}
	require.Empty(t, n.backend.Configs.Counts())
	require.Equal(t, "true", n.do(t, publish+"&import=false", nil, nil).body)
}

func TestImport_WithoutAFreeSlotAnswers503(t *testing.T) {
	t.Parallel()
	n := start(t)
	for range 2 {
		_, err := n.uploads.Begin().Open(t.Context(), bundle.Options{})
		require.ErrorIs(t, err, bundle.ErrEmpty) // it keeps its slot until Close
	}
	r := n.upload(t, transferV1+"?import=true", nil, "file", zipOf(t, "G/a", "1"))
	require.Equal(t, http.StatusServiceUnavailable, r.status, r.body)
	require.Contains(t, r.body, "busy with other imports")
}
