package server

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"go/version"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
	"rollcall/internal/testing/simulation"
)

// fixtureAccess is what the fixture of a release records beside its answers. An earlier release has fewer fields.
type fixtureAccess struct {
	Logins     map[string]int `json:"logins"` // the status, by user
	Identities map[string]struct {
		Token  string `json:"token"`
		Status int    `json:"status"` // of reading shop/G1/shop.json
	} `json:"identities"`
	Monitor struct {
		Token    string         `json:"token"`
		Statuses map[string]int `json:"statuses"` // by path
	} `json:"monitor"`
	Production  map[string]*bool `json:"production"`  // by namespace; nil: unmarked
	CAPublicKey string           `json:"caPublicKey"` // a node signs the certificate again at each start
}

// releases returns the releases that have a fixture, by commit.
func releases() map[string]string {
	return map[string]string{
		"8d5923b": "0.3.0", "5a62944": "0.4.0", "1b8ec5e": "0.5.0", "3fa0bae3": "0.6.0", "ac904b98": "0.7.0",
	}
}

// releasedBefore reports whether the release of a commit is older than a version.
func releasedBefore(commit, release string) bool {
	return version.Compare("go"+releases()[commit], "go"+release) < 0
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
	if releasedBefore(commit, "0.7.0") { // false meant that a namespace had no mark
		for _, marks := range []map[string]*bool{standalone.Production, cluster.Production} {
			for namespace, production := range marks {
				if !*production {
					marks[namespace] = nil
				}
			}
		}
	}
	if time.Now().After(time.Date(2027, time.December, 25, 0, 0, 0, 0, time.UTC)) { // a drain and an override of web end
		f.without = []string{"127.1.3.2", "127.1.3.3"}
		for _, part := range f.Parts {
			delete(part.Answers, "/rollcall/v1/overrides?service=web")
		}
	}
	f.providers, f.webhooks = withAbsolutePaths(t, dir, "providers.yaml"), withAbsolutePaths(t, dir, "webhooks.yaml")
	if f.webhooks != "" {
		refuseDeliveries(t, dir)
	}
	return f
}

// withAbsolutePaths rewrites a file whose paths are relative to its directory. It returns its path; empty: it is absent.
func withAbsolutePaths(t *testing.T, dir, name string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	absolute := strings.ReplaceAll(string(readAll(t, path)), "-file: ", "-file: "+dir+string(filepath.Separator))
	require.NoError(t, os.WriteFile(path, []byte(absolute), 0o600))
	return path
}

func TestFormats_Releases(t *testing.T) {
	t.Parallel()
	for commit, release := range releases() {
		run := func(name string, check func(*testing.T, *fixture)) {
			t.Run(release+"/"+name, func(t *testing.T) {
				simulation.Run(t, func(t *testing.T) { check(t, readRelease(t, commit)) })
			})
		}
		run("after SIGTERM", func(t *testing.T, f *fixture) { f.checkStart(t, "standalone-15") })
		run("after SIGKILL", func(t *testing.T, f *fixture) { f.checkStart(t, "standalone-9") })
		if releasedBefore(commit, "0.6.0") { // later releases write the same cache, and their fixtures have none
			run("sdk-cache", func(t *testing.T, f *fixture) { f.checkCache(t) })
		}
		run("backup", func(t *testing.T, f *fixture) {
			f.check(t, f.restoredNode(t, readAll(t, f.unpack(t, "backup")), f.secretFile(t, "standalone-15/secret")), "backup")
		})
		run("cluster", func(t *testing.T, f *fixture) {
			nodes := f.checkCluster(t, "cluster-n")
			if release == "0.4.0" { // a fourth node was removed automatically
				awaitProblem(t, nodes[0], api.ProblemNodeRemoved)
			}
		})
	}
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

func TestFormats_LostDataOfRelease050_IsStillRefused(t *testing.T) {
	t.Parallel()
	f := readRelease(t, "1b8ec5e")
	n := runNode(t, folderConfig(t, f.unpack(t, "lost")))
	awaitProblem(t, n, api.ProblemDataLost)
	status, body := request(t, n, "GET", "/nacos/v1/cs/configs", url.Values{"dataId": {"app.yaml"}, "group": {"DEFAULT_GROUP"}})
	require.Equal(t, 503, status, body)
}

func TestFormats_EventsOfRelease050_AreKept(t *testing.T) {
	t.Parallel()
	admin := operatorOf(t, runNode(t, folderConfig(t, readRelease(t, "1b8ec5e").unpack(t, "standalone-15"))))
	wait(t, func() bool {
		events, err := admin.Call(t.Context(), endpoint.ListEvents,
			api.EventQuery{Address: "127.1.0.1:5432", Kind: "registered"}, nil)
		return err == nil && slices.ContainsFunc(events.Items, func(e api.Event) bool { return e.ID == "7eb101e14a5d0c1b" })
	})
}

func TestFormats_ProposalsInADailyBackup_CanBeApproved(t *testing.T) {
	t.Parallel()
	f := readRelease(t, "1b8ec5e")
	daily := readAll(t, f.unpack(t, "daily/rollcall-2c3ce924-2026-12-30.snapshot"))
	n, part := f.restoredNode(t, daily, f.secretFile(t, "standalone-15/secret")), f.Parts["backup"]
	f.check(t, n, "backup")
	for name, want := range map[string]int{
		"open": 200, "incomplete": 200, "outdated": 409, "rejected": 409, "withdrawn": 409,
	} {
		status, _, body := auditCall(t, n, "POST /rollcall/v1/proposal/approve?id="+part.Proposals[name], "{}",
			"Authorization", "Bearer "+part.Approver, "Content-Type", "application/json")
		require.Equal(t, want, status, "%s: %s", name, body)
		if want == 200 {
			var approved api.Proposal
			require.NoError(t, json.Unmarshal([]byte(body), &approved))
			require.Positive(t, approved.Written, name)
			require.Equal(t, approved.Size, approved.Written, name)
		}
	}
}

func TestFormats_DailyBackupOfRelease070_IsRestored(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		f := readRelease(t, "ac904b98")
		daily := readAll(t, f.unpack(t, "standalone-15/backups/rollcall-2c3ce924-2027-01-08.snapshot"))
		f.check(t, f.restoredNode(t, daily, f.secretFile(t, "standalone-15/secret")), "backup")
	})
}

// The nodes of 0.7.0 made these backups while they took over the data of 0.6.0, so they have the content of that
// fixture. In that of n1, the password of ledger is still plain text.
func TestFormats_BackupsFromTheUpgradeToRelease070_AreRestored(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ backup, secret, part string }{
		"before keys": {
			"standalone-15/backups/rollcall-2c3ce924-2027-01-08-before-keys-68.snapshot", "standalone-15/secret", "backup",
		},
		"n1": {"cluster-n1/backups/rollcall-65fcc4fe-2027-01-08.snapshot", "cluster-secret", "cluster"},
		"n2": {"cluster-n2/backups/rollcall-65fcc4fe-2027-01-08.snapshot", "cluster-secret", "cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				f := readRelease(t, "ac904b98")
				n := f.restoredNode(t, readAll(t, f.unpack(t, c.backup)), f.secretFile(t, c.secret))
				wait(t, func() bool { return encryptedChecks(n, "guarded", "ledger") })
				earlier := readRelease(t, "3fa0bae3")
				earlier.Parts["backup"] = earlier.Parts[c.part]
				earlier.check(t, n, "backup")
				earlier.Parts["backup"].checkProbes(t)
			})
		})
	}
}

func operatorOf(t *testing.T, n *Node) *admin.Client {
	t.Helper()
	admin, err := admin.New(n.HTTPAddr(), OperatorToken(n.cfg.DataDir, n.HTTPAddr()), "test")
	require.NoError(t, err)
	return admin
}

func awaitProblem(t *testing.T, n *Node, code api.ProblemCode) {
	t.Helper()
	admin := operatorOf(t, n)
	wait(t, func() bool {
		o, err := admin.Call(t.Context(), endpoint.GetOverview, nil, nil)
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
		if err != nil || time.Until(claims.ExpiresAt.Time) > time.Hour { // the token of an application is no JWT
			got, _, body := auditCall(t, n, "GET /nacos/v1/cs/configs?tenant=shop&group=G1&dataId=shop.json", "",
				"Authorization", "Bearer "+identity.Token)
			require.Equal(t, identity.Status, got, "%s: %s", name, body)
		}
	}
	for path, status := range want.Monitor.Statuses {
		got, _, body := auditCall(t, n, "GET "+path, "", "Authorization", "Bearer "+want.Monitor.Token)
		require.Equal(t, status, got, "%s: %s", path, body)
	}
	if want.Production != nil {
		namespaces, err := operatorOf(t, n).All(t.Context(), endpoint.ListNamespaces, api.Page{})
		require.NoError(t, err)
		marks := make(map[string]*bool)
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
