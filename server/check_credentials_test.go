package server

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
)

func publicService(name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: name}
}

// encryptedChecks reports whether the default clusters of services have encrypted credentials.
func encryptedChecks(n *Node, services ...string) bool {
	return !slices.ContainsFunc(services, func(name string) bool {
		s, _ := n.router.Service(publicService(name))
		return s.ClusterOf(naming.DefaultCluster).Checker.Encrypted == ""
	})
}

// guardedServer is the instance of the service web. It passes a check only with the header Authorization:right.
type guardedServer struct{ requests atomic.Int64 }

func (g *guardedServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	g.requests.Add(1)
	if r.Header.Get("Authorization") != "right" {
		w.WriteHeader(http.StatusUnauthorized)
	}
}

func registerWeb(t *testing.T, n *Node, serverURL string) {
	t.Helper()
	u, err := url.Parse(serverURL)
	require.NoError(t, err)
	status, body := request(t, n, "POST", "/nacos/v1/ns/instance",
		url.Values{"serviceName": {"web"}, "ip": {u.Hostname()}, "port": {u.Port()}, "ephemeral": {"false"}})
	require.Equal(t, http.StatusOK, status, body)
}

func changeWebCheck(t *testing.T, n *Node, change api.CheckChange) (api.CheckSettings, error) {
	t.Helper()
	target := api.CheckTarget{ServiceName: api.ServiceNameOf(publicService("web")), Force: true}
	return adminOf(t, n).Call(t.Context(), endpoint.ChangeCheckSettings, target, change)
}

func setWebCheck(t *testing.T, n *Node, change api.CheckChange) api.CheckSettings {
	t.Helper()
	settings, err := changeWebCheck(t, n, change)
	require.NoError(t, err)
	return settings
}

// probeWeb returns the results of a probe by each node.
func probeWeb(t *testing.T, n *Node) string {
	t.Helper()
	status, _, body := auditCall(t, n, "POST /rollcall/v1/checks/probe?service=web", "")
	require.Equal(t, http.StatusOK, status, body)
	return body
}

func TestCheckCredentials_SurviveRotationsAndRestores(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		admin := adminOf(t, n)
		registerWeb(t, n, simulation.Serve(t, new(guardedServer).ServeHTTP))
		setWebCheck(t, n, api.CheckChange{Type: new("HTTP"), Headers: new("Authorization:right")})
		var backup bytes.Buffer
		require.NoError(t, admin.SaveSnapshot(t.Context(), &backup, false))
		described, err := InspectBackup(bytes.NewReader(backup.Bytes()))
		require.NoError(t, err)
		require.Equal(t, 8, described.Format)

		changes := len(auditOf(t, n, api.AuditQuery{Service: "web"}))
		require.NoError(t, admin.Do(t.Context(), endpoint.ReplaceConfigKey, nil, nil))
		preview, err := admin.RestoreSnapshot(t.Context(), bytes.NewReader(backup.Bytes()), true)
		require.NoError(t, err)
		require.Empty(t, preview.Differences, "the check has only another key")
		require.Contains(t, probeWeb(t, n), `"passed"`)
		require.Len(t, auditOf(t, n, api.AuditQuery{Service: "web"}), changes, "a rotation changes no check")
		setWebCheck(t, n, api.CheckChange{Headers: new("Accept:text/plain|Authorization:******")})
		require.Contains(t, probeWeb(t, n), `"passed"`)
		setWebCheck(t, n, api.CheckChange{Headers: new("Authorization:wrong")})
		require.Contains(t, probeWeb(t, n), "HTTP status 401")

		_, err = admin.RestoreSnapshot(t.Context(), &backup, false)
		require.NoError(t, err)
		require.Contains(t, probeWeb(t, n), `"passed"`)
	})
}

func TestCheckCredentials_RestoreWithoutTheSecret_NamesThem_AndTheCheckWaitsForNewOnes(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		web := new(guardedServer)
		first := runNode(t, nodeConfig(t))
		registerWeb(t, first, simulation.Serve(t, web.ServeHTTP))
		setWebCheck(t, first, api.CheckChange{Type: new("HTTP"), Headers: new("Authorization:right")})
		var backup bytes.Buffer
		require.NoError(t, adminOf(t, first).SaveSnapshot(t.Context(), &backup, false))
		require.NoError(t, first.Close())

		n := runNode(t, nodeConfig(t))
		_, err := adminOf(t, n).RestoreSnapshot(t.Context(), bytes.NewReader(backup.Bytes()), false)
		require.ErrorContains(t, err, "the credentials of 1 health checks")
		sent := web.requests.Load()
		done, err := adminOf(t, n).RestoreSnapshotWith(t.Context(), &backup, api.RestoreOptions{WithoutSealed: true})
		require.NoError(t, err)
		require.Equal(t, []string{"public/DEFAULT_GROUP/web/DEFAULT"}, done.LeftOut.Checks)
		require.Equal(t, "web", problemtest.Await(t, statusOf(t, n), "check-credentials-lost").Service)
		require.Contains(t, probeWeb(t, n), "cannot decrypt")
		require.Equal(t, sent, web.requests.Load(), "the check sends no masks")

		setWebCheck(t, n, api.CheckChange{Headers: new("Authorization:right")})
		require.Contains(t, probeWeb(t, n), `"passed"`)
		problemtest.AwaitEnd(t, statusOf(t, n), "check-credentials-lost")
	})
}

func TestCheckCredentials_OverTLS_GoOnlyToAVerifiedServer_UnlessTheOperatorSaysOtherwise(t *testing.T) {
	t.Parallel()
	web := new(guardedServer)
	selfSigned := httptest.NewUnstartedServer(web)
	selfSigned.Config.ErrorLog = log.New(io.Discard, "", 0)
	selfSigned.StartTLS()
	t.Cleanup(selfSigned.Close)
	n := runNode(t, nodeConfig(t))
	registerWeb(t, n, selfSigned.URL)
	nacos := func(checker string) {
		status, body := request(t, n, "PUT", "/nacos/v1/ns/cluster", url.Values{
			"serviceName": {"web"}, "clusterName": {"DEFAULT"}, "checkPort": {"80"}, "useInstancePort4Check": {"true"},
			"healthChecker": {fmt.Sprintf(`{"type":"HTTP","tls":true,"headers":"Authorization:right"%s}`, checker)},
		})
		require.Equal(t, http.StatusOK, status, body)
	}
	nacos("")
	require.Contains(t, probeWeb(t, n), "certificate")
	require.True(t, setWebCheck(t, n, api.CheckChange{Reset: true, Type: new("HTTP"), TLS: new(true), Headers: new("Authorization:right")}).Verify)
	require.Contains(t, probeWeb(t, n), "certificate")
	require.Zero(t, web.requests.Load())

	status, body := request(t, n, "PUT", "/nacos/v1/ns/cluster", url.Values{ // as the Nacos console sends it
		"serviceName": {"web"}, "clusterName": {"DEFAULT"}, "checkPort": {"80"}, "useInstancePort4Check": {"true"},
		"healthChecker": {`{"type":"HTTP","path":"/other","headers":"Authorization:******"}`},
	})
	require.Equal(t, http.StatusOK, status, body)
	require.Contains(t, probeWeb(t, n), "certificate")

	nacos(`,"verify":false`)
	nacos("") // as a program repeats it that does not know the field
	require.False(t, setWebCheck(t, n, api.CheckChange{Rise: new(2)}).Verify)
	require.Contains(t, probeWeb(t, n), `"passed"`)
	require.Equal(t, "web", problemtest.Await(t, statusOf(t, n), "check-unverified").Service)
	require.True(t, setWebCheck(t, n, api.CheckChange{Verify: new(true)}).Verify)
	problemtest.AwaitEnd(t, statusOf(t, n), "check-unverified")
	require.False(t, setWebCheck(t, n, api.CheckChange{TLS: new(false)}).Verify)
}

func TestCheckCredentials_AnyHeaderOrQuery_IsMaskedKeptAndVerified(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		n := runNode(t, nodeConfig(t))
		registerWeb(t, n, simulation.Serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.RawQuery != "code=a&b" || r.Header.Get("X-Site") != "c" {
				w.WriteHeader(http.StatusUnauthorized)
			}
		}))
		shown := setWebCheck(t, n, api.CheckChange{Type: new("HTTP"), Path: new("/up?code=a&b"), Headers: new("X-Site:c")})
		require.Equal(t, []string{"/up?******", "X-Site:******"}, []string{shown.Path, shown.Headers})
		setWebCheck(t, n, api.CheckChange{Path: new("/ready?******"), Headers: new("Accept:*/*|" + shown.Headers)})
		require.Contains(t, probeWeb(t, n), `"passed"`)
		require.True(t, setWebCheck(t, n, api.CheckChange{TLS: new(true)}).Verify)
	})
}

func TestFormats_ChecksOfFormat8_SendTheirCredentials(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		f := readFixture(t, "8")
		n := runNode(t, f.config(folderConfig(t, f.unpack(t, "snapshot"))))
		require.True(t, encryptedChecks(n, "guarded"))
		require.NoError(t, n.registry.ChangeSwitch(t.Context(), "check", "true", false))
		request, err := http.ReadRequest(bufio.NewReader(acceptProbe(t, "127.1.7.1:8080")))
		require.NoError(t, err)
		require.Equal(t, []string{"/up?key=" + f.Password, "Bearer " + f.Password}, []string{request.RequestURI, request.Header.Get("Authorization")})
	})
}
