//go:build !race

package appconfig

import (
	"crypto/md5"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"mime/multipart"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
)

// zipped is a configuration as a zip carries it, with the names of show=all.
type zipped struct{ Group, DataID, Content, MD5, Type, Desc, AppName string }

func zippedSamples() []zipped {
	samples := []zipped{
		{Group: "DEFAULT_GROUP", DataID: "app.yaml", Content: "名称: 商店 🛒\n", Type: "yaml", Desc: `第一个: "quoted" #x`, AppName: "shop"},
		{Group: "DEFAULT_GROUP", DataID: "crlf.properties", Content: "a=1\r\nb=二\r\n", Type: "properties", Desc: "line one\nline two"},
		{Group: "G2", DataID: "bom.x.json", Content: "\ufeff{\"a\": \"中\"}", Type: "json", AppName: "库存"},
		{Group: "G2", DataID: "noext", Content: "\n  blanks\t\r \n\n", Type: "html", Desc: strings.Repeat("long ", 20) + "end"},
		{Group: "123", DataID: "true", Content: "a: 1", Type: "yaml", Desc: "007", AppName: "null"},
		{Group: "G2", DataID: "a:b.xml", Content: "<a>" + strings.Repeat("文", 20_000) + "</a>", Type: "xml", Desc: "yes"},
	}
	for n, s := range samples {
		samples[n].MD5 = fmt.Sprintf("%x", md5.Sum([]byte(s.Content))) //nolint:gosec // the protocol's checksum
	}
	return samples
}

// zipAPI is one family of calls for export and import.
type zipAPI struct {
	name                     string
	export, exportQuery      string // each query ends with the name of the namespace's parameter
	importPath, importQuery  string
	oldFormat, v3, isConsole bool
}

func zipAPIs() []zipAPI {
	const v1, admin, console = "/nacos/v1/cs/configs", "/nacos/v3/admin/cs/config/", "/v3/console/cs/config/"
	return []zipAPI{
		{"v1-old", v1, "export=true&ids=&tenant=", v1, "import=true&namespace=", true, false, false},
		{"v1-new", v1, "exportV2=true&ids=&tenant=", v1, "import=true&namespace=", false, false, false},
		{"admin", admin + "export", "ids=&namespaceId=", admin + "import", "namespaceId=", false, true, false},
		{"console", console + "export2", "ids=&namespaceId=", console + "import", "namespaceId=", false, true, true},
	}
}

// zipServer is a node or a Nacos. The console of Nacos 3 has a port of its own.
type zipServer struct{ main, console *Node }

func (s zipServer) at(calls zipAPI) *Node {
	if calls.isConsole {
		return s.console
	}
	return s.main
}

// namespace creates a namespace with configurations.
func (s zipServer) namespace(t *testing.T, configs ...zipped) string {
	t.Helper()
	id := "zip-" + rand.Text()
	server, path := s.main, "/nacos/v1/console/namespaces"
	if s.console != nil {
		server, path = s.console, "/v3/console/core/namespace"
	}
	require.Contains(t, server.Do(t, "POST", path, Params{"customNamespaceId": id, "namespaceName": id}).Body, "true")
	for _, c := range configs {
		p := Params{"tenant": id, "group": c.Group, "dataId": c.DataID, "content": c.Content, "type": c.Type, "appName": c.AppName}
		if c.Desc != "" {
			p["desc"] = c.Desc
		}
		require.Equal(t, "true", s.main.Do(t, "POST", "/nacos/v1/cs/configs", p).Body)
	}
	return id
}

func (s zipServer) export(t *testing.T, calls zipAPI, namespace string) string {
	t.Helper()
	r := s.at(calls).Raw(t, "GET", calls.export, calls.exportQuery+namespace, "")
	require.Equal(t, 200, r.Status, r.Body)
	return r.Body
}

// load imports a zip into a new namespace, and returns that.
func (s zipServer) load(t *testing.T, calls zipAPI, zip string, options ...HTTPOption) string {
	t.Helper()
	var body strings.Builder
	form := multipart.NewWriter(&body)
	file, err := form.CreateFormFile("file", "export.zip")
	require.NoError(t, err)
	_, err = file.Write([]byte(zip))
	require.NoError(t, err)
	require.NoError(t, form.Close())
	namespace := s.namespace(t)
	r := s.at(calls).Raw(t, "POST", calls.importPath, calls.importQuery+namespace, body.String(), append(options, WithHeader("Content-Type", form.FormDataContentType()))...)
	var result struct{ Data json.RawMessage }
	r.JSON(t, &result)
	require.JSONEq(t, fmt.Sprintf(`{"succCount":%d,"skipCount":0}`, len(zippedSamples())), string(result.Data), r.Body)
	return namespace
}

// requireSamples compares a namespace with the samples. The old format has neither types nor descriptions.
func (s zipServer) requireSamples(t *testing.T, namespace string, oldFormat bool) {
	t.Helper()
	for _, want := range zippedSamples() {
		var got zipped
		Eventually(t, 30*time.Second, func() error {
			r := s.main.Do(t, "GET", "/nacos/v1/cs/configs", Params{"show": "all", "tenant": namespace, "group": want.Group, "dataId": want.DataID})
			return json.Unmarshal([]byte(r.Body), &got)
		})
		if oldFormat {
			want.Type, want.Desc = got.Type, ""
		}
		require.Equal(t, want, got)
	}
}

// nacosAt returns the server whose address is in a variable, or nil.
func nacosAt(t *testing.T, variable string) *Node {
	t.Helper()
	if os.Getenv(variable) == "" {
		return nil
	}
	host, text, err := net.SplitHostPort(os.Getenv(variable))
	require.NoError(t, err, variable)
	port, err := strconv.Atoi(text)
	require.NoError(t, err, variable)
	return NodeAt(host, port)
}

// Each export of Nacos imports here on every path, and each of ours imports there.
func TestZip_RealNacos(t *testing.T) {
	Long(t)
	Alone(t)
	nacos := zipServer{nacosAt(t, "ROLLCALL_TEST_NACOS"), nacosAt(t, "ROLLCALL_TEST_NACOS_CONSOLE")}
	if nacos.main == nil {
		t.Skip("SKIP: set ROLLCALL_TEST_NACOS to HOST:PORT of a Nacos without authentication, and for Nacos 3 ROLLCALL_TEST_NACOS_CONSOLE")
	}
	n := StartNode(t)
	ours := zipServer{n, n}
	theirSource, ourSource := nacos.namespace(t, zippedSamples()...), ours.namespace(t, zippedSamples()...)
	nacos.requireSamples(t, theirSource, false)
	for _, calls := range zipAPIs() {
		if calls.v3 && nacos.console == nil {
			continue
		}
		t.Run(calls.name+"/from Nacos", func(t *testing.T) {
			zip := nacos.export(t, calls, theirSource)
			for _, into := range zipAPIs()[1:] {
				ours.requireSamples(t, ours.load(t, into, zip), calls.oldFormat)
			}
		})
		t.Run(calls.name+"/to Nacos", func(t *testing.T) {
			nacos.requireSamples(t, nacos.load(t, calls, ours.export(t, calls, ourSource)), calls.oldFormat)
		})
	}
}

// The audit has imports and clones among the changes of operators, whatever program sends them.
func TestZip_ImportAndCloneAreAttributed(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	ours, calls := zipServer{n, n}, zipAPIs()[1]
	anna := WithHeader("Authorization", "Bearer "+n.AddApplication(t, "anna", "writer"))
	imported := ours.load(t, calls, ours.export(t, calls, ours.namespace(t, zippedSamples()...)), anna)
	ours.requireSamples(t, imported, false)

	var first struct{ ID, CreateUser string }
	n.Do(t, "GET", "/nacos/v1/cs/configs", Params{"show": "all", "tenant": imported, "group": "G2", "dataId": "noext"}).JSON(t, &first)
	require.Equal(t, "anna", first.CreateUser)
	cloned := ours.namespace(t)
	require.Contains(t, n.Raw(t, "POST", "/nacos/v1/cs/configs", "clone=true&tenant="+cloned, `[{"cfgId":`+first.ID+`}]`, anna).Body, `"succCount":1`)

	for namespace, count := range map[string]int{imported: len(zippedSamples()), cloned: 1} {
		var lines struct{ Items []api.AuditLine }
		n.Do(t, "GET", "/rollcall/v1/audit", Params{"namespace": namespace, "kind": "configuration", "routine": "false"}).JSON(t, &lines)
		require.Len(t, lines.Items, count)
		for _, line := range lines.Items {
			require.Equal(t, "anna", line.Actor)
		}
	}
}
