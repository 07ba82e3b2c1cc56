package server

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
)

// fixtureAccess is what the fixture of a release records beside its answers. An earlier release has fewer fields.
type fixtureAccess struct {
	Logins     map[string]int `json:"logins"` // the status, by user
	Identities map[string]struct {
		Token  string `json:"token"`
		Status int    `json:"status"` // of reading shop/G1/shop.json
	} `json:"identities"`
	Production  map[string]bool `json:"production"`  // by namespace
	CAPublicKey string          `json:"caPublicKey"` // a node signs the certificate again at each start
}

// readRelease returns the fixture of a release: data directories, a backup and a cache of the SDK that it has written,
// with its answers. The passwords, tokens and secrets were made for the fixture.
func readRelease(t *testing.T, commit string) *fixture {
	t.Helper()
	f := &fixture{
		archive: filepath.Join("testdata", "releases", commit+".tar.gz"), admin: "anna", Password: "Zx9-kqpw-77Lm",
		cached: map[string]string{"app.yaml": "greeting: ü\n", "a:b.c-d": "x=1"},
	}
	dir := f.unpack(t, ".")
	var standalone, cluster fixturePart
	require.NoError(t, json.Unmarshal(readAll(t, filepath.Join(dir, "expected-standalone.json")), &standalone))
	require.NoError(t, json.Unmarshal(readAll(t, filepath.Join(dir, "expected-cluster.json")), &cluster))
	f.Parts = map[string]fixturePart{"standalone-15": standalone, "standalone-9": standalone, "backup": standalone, "cluster": cluster}
	if time.Now().After(time.Date(2027, time.December, 25, 0, 0, 0, 0, time.UTC)) { // a drain and an override of web end
		f.without = []string{"127.1.3.2", "127.1.3.3"}
		for _, part := range f.Parts {
			delete(part.Answers, "/rollcall/v1/overrides?service=web")
		}
	}
	if text, err := os.ReadFile(filepath.Join(dir, "providers.yaml")); err == nil {
		f.providers = filepath.Join(dir, "providers.yaml") // its paths are relative to the working directory
		absolute := strings.ReplaceAll(string(text), "-file: ", "-file: "+dir+string(filepath.Separator))
		require.NoError(t, os.WriteFile(f.providers, []byte(absolute), 0o600))
	}
	return f
}

func TestFormats_Releases(t *testing.T) {
	t.Parallel()
	var running sync.WaitGroup // the tests wait most of the time, so more run at once than t.Parallel allows
	for version, commit := range map[string]string{"0.3.0": "8d5923b", "0.4.0": "5a62944"} {
		f := readRelease(t, commit)
		for name, check := range map[string]func(*testing.T){
			"after SIGTERM": func(t *testing.T) { f.checkStart(t, "standalone-15") },
			"after SIGKILL": func(t *testing.T) { f.checkStart(t, "standalone-9") },
			"sdk-cache":     f.checkCache,
			"backup": func(t *testing.T) {
				f.check(t, f.restoredNode(t, readAll(t, f.unpack(t, "backup")), f.secretFile(t, "standalone-15/secret")), "backup")
			},
			"cluster": func(t *testing.T) {
				nodes := f.checkCluster(t, "cluster-n")
				if version != "0.3.0" { // a fourth node was removed automatically
					awaitProblem(t, nodes[0], api.ProblemNodeRemoved)
				}
			},
		} {
			running.Go(func() { t.Run(version+"/"+name, check) })
		}
	}
	running.Wait()
}

// Release 0.4.0 went on serving after it had lost its data. An upgrade must not take such a node out of service.
func TestFormats_LostDataOfRelease040_OnlyWarns(t *testing.T) {
	t.Parallel()
	cfg := folderConfig(t, readRelease(t, "5a62944").unpack(t, "lost"))
	config := url.Values{"dataId": {"app.yaml"}, "group": {"DEFAULT_GROUP"}, "content": {"a: 1"}}
	for range 2 { // the first start must leave no stricter mark
		n := runNode(t, cfg)
		awaitProblem(t, n, api.ProblemDataLost)
		expect := func(want int, method, path string, params url.Values) {
			t.Helper()
			status, body := request(t, n, method, path, params)
			require.Equal(t, want, status, "%s %s: %s", method, path, body)
		}
		expect(200, "GET", "/readyz", nil)
		expect(200, "POST", "/nacos/v1/cs/configs", config)
		expect(200, "DELETE", "/nacos/v1/cs/configs", config)
		expect(404, "GET", "/nacos/v1/cs/configs", config)
		expect(200, "GET", "/nacos/v1/ns/instance/list", url.Values{"serviceName": {"db"}})
		expect(403, "POST", "/nacos/v1/auth/login", url.Values{"username": {"anna"}, "password": {"unknown"}})
		require.NoError(t, n.Close())
	}
}

func operatorOf(t *testing.T, n *Node) *client.Admin {
	t.Helper()
	admin, err := client.NewAdmin(n.HTTPAddr(), OperatorToken(n.cfg.DataDir, n.HTTPAddr()), "test")
	require.NoError(t, err)
	return admin
}

func awaitProblem(t *testing.T, n *Node, code api.ProblemCode) {
	t.Helper()
	admin := operatorOf(t, n)
	wait(t, func() bool {
		o, _, err := admin.Overview(t.Context())
		return err == nil && slices.ContainsFunc(o.Problems, func(p api.Problem) bool { return p.Code == code })
	})
}

// checkAccess compares logins, identities, production marks and the CA, as far as the fixture has them.
func (f *fixture) checkAccess(t *testing.T, n *Node, want fixtureAccess) {
	t.Helper()
	for user, status := range want.Logins {
		if user != f.admin { // check has logged in with it
			got, body := request(t, n, "POST", "/nacos/v1/auth/login", url.Values{"username": {user}, "password": {f.Password}})
			require.Equal(t, status, got, "%s: %s", user, body)
		}
	}
	for name, identity := range want.Identities {
		var claims jwt.RegisteredClaims
		_, _, err := jwt.NewParser().ParseUnverified(identity.Token, &claims)
		require.NoError(t, err, name)
		if time.Until(claims.ExpiresAt.Time) > time.Hour {
			got, _, body := auditCall(t, n, "GET /nacos/v1/cs/configs?tenant=shop&group=G1&dataId=shop.json", "",
				"Authorization", "Bearer "+identity.Token)
			require.Equal(t, identity.Status, got, "%s: %s", name, body)
		}
	}
	if want.Production != nil {
		namespaces, err := operatorOf(t, n).Namespaces(t.Context())
		require.NoError(t, err)
		marks := make(map[string]bool)
		for _, namespace := range namespaces.Items {
			marks[namespace.ID] = namespace.Production
		}
		require.Equal(t, want.Production, marks)
	}
	if want.CAPublicKey != "" {
		text, err := operatorOf(t, n).Authority(t.Context())
		require.NoError(t, err)
		block, _ := pem.Decode([]byte(text))
		require.NotNil(t, block, text)
		ca, err := x509.ParseCertificate(block.Bytes)
		require.NoError(t, err)
		require.Equal(t, want.CAPublicKey, string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: ca.RawSubjectPublicKeyInfo})))
	}
}
