package server

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency/peernet"
	"rollcall/internal/admin"
	"rollcall/internal/problem/problemtest"
)

const configPath = "/nacos/v1/cs/configs"

func appYAML(content string) url.Values {
	return url.Values{"dataId": {"app.yaml"}, "group": {"g"}, "content": {content}}
}

// sealedFolder returns the settings of a stopped standalone node with a configuration, and its secret.
// The node has answered a GET of each path, which can make further keys.
func sealedFolder(t *testing.T, paths ...string) (cfg Config, secret []byte, fingerprint string) {
	t.Helper()
	cfg = nodeConfig(t)
	n := runNode(t, cfg)
	status, body := request(t, n, "POST", configPath, appYAML("a: 1"))
	require.Equal(t, http.StatusOK, status, body)
	for _, path := range paths {
		status, body = request(t, n, "GET", path, nil)
		require.Equal(t, http.StatusOK, status, body)
	}
	require.NoError(t, n.Close())
	secret, err := os.ReadFile(filepath.Join(cfg.DataDir, "secret"))
	require.NoError(t, err)
	parsed, err := peernet.ParseSecrets(secret)
	require.NoError(t, err)
	return cfg, secret, parsed[0].Fingerprint()
}

func startError(t *testing.T, cfg Config) error {
	t.Helper()
	n, err := newNode(cfg)
	if err == nil {
		err = n.Start()
		require.NoError(t, n.Close())
	}
	return err
}

func readyz(t *testing.T, n *Node) string {
	t.Helper()
	status, body := request(t, n, "GET", "/readyz", nil)
	require.Equal(t, http.StatusOK, status, body)
	return body
}

func TestSecret_UnusableFile_StopsTheStart(t *testing.T) {
	for name, content := range map[string]string{"empty": "", "blank": "\n", "comment": "# none\n", "cut": peernet.NewSecret()[:30], "folder": "/"} {
		for _, kind := range []string{"own", "standalone", "cluster"} {
			cfg := nodeConfig(t)
			path := filepath.Join(cfg.DataDir, "secret")
			if kind != "own" {
				path = filepath.Join(t.TempDir(), "shared")
				cfg.SecretFile = path
			}
			if kind == "cluster" {
				cfg.BootstrapExpect, cfg.Join = 2, "127.0.0.1:1"
				cfg.Bind, cfg.Port = fmt.Sprintf("127.%d.%d.1", 1+rand.IntN(250), rand.IntN(250)), 18848
			}
			if content == "/" {
				require.NoError(t, os.Mkdir(path, 0o700))
			} else {
				require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
			}
			err := startError(t, cfg)
			require.ErrorContains(t, err, path+": ", "%s %s", name, kind)
			require.ErrorContains(t, err, "rollcall secret new --file")
		}
	}
}

func TestSecret_MissingBesideSealedData_IsNotMadeAgain(t *testing.T) {
	cfg, secret, fingerprint := sealedFolder(t)
	path := filepath.Join(cfg.DataDir, "secret")
	require.NoError(t, os.Remove(path))
	err := startError(t, cfg)
	require.ErrorContains(t, err, path+" is missing")
	require.ErrorContains(t, err, fingerprint)
	require.NoFileExists(t, path)

	cfg.SecretFile = filepath.Join(t.TempDir(), "copy")
	require.NoError(t, os.WriteFile(cfg.SecretFile, append([]byte("\uFEFF"), secret...), 0o600))
	_, body := request(t, runNode(t, cfg), "GET", configPath, appYAML(""))
	require.Equal(t, "a: 1", body)
}

func TestSecret_MissingBesidePlainData_IsMade(t *testing.T) {
	cfg := nodeConfig(t)
	n := runNode(t, cfg)
	status, body := request(t, n, "POST", "/nacos/v1/ns/service", url.Values{"serviceName": {"kept"}})
	require.Equal(t, http.StatusOK, status, body)
	require.NoError(t, n.Close())
	path := filepath.Join(cfg.DataDir, "secret")
	require.NoError(t, os.Remove(path))
	require.NoError(t, startError(t, cfg))
	require.FileExists(t, path)
}

func TestSecret_RemovedWhileTheNodeRuns_IsNotMadeAgain(t *testing.T) {
	t.Parallel()
	cfg, secret, _ := sealedFolder(t)
	n, path := runNode(t, cfg), filepath.Join(cfg.DataDir, "secret")
	require.NoError(t, os.Remove(path))
	require.Eventually(t, func() bool { return strings.Contains(readyz(t, n), "would not start again") }, nodeWait, 50*time.Millisecond)
	require.NoFileExists(t, path)
	_, body := request(t, n, "GET", configPath, appYAML(""))
	require.Equal(t, "a: 1", body)
	problemtest.Await(t, statusOf(t, n), api.ProblemNodeSecret)
	require.NoError(t, os.WriteFile(path, secret, 0o600))
	problemtest.AwaitEnd(t, statusOf(t, n), api.ProblemNodeSecret)
}

func TestSecret_Wrong_IsReportedAndHealsWithoutARestart(t *testing.T) {
	t.Parallel()
	cfg, former, fingerprint := sealedFolder(t, "/rollcall/v1/ca")
	path, next := filepath.Join(cfg.DataDir, "secret"), []byte(peernet.NewSecret()+"\n")
	require.NoError(t, os.WriteFile(path, next, 0o600))
	n := runNode(t, cfg)
	require.Regexp(t, "warning: this node cannot decrypt .*"+fingerprint, readyz(t, n))
	_, metrics := request(t, n, "GET", "/metrics", nil)
	require.Contains(t, metrics, "rollcall_undecryptable 1")
	search := url.Values{"search": {"blur"}, "dataId": {""}, "group": {""}, "pageNo": {"1"}, "pageSize": {"9"}}
	for _, c := range []struct {
		method, path string
		params       url.Values
	}{
		{"GET", configPath, appYAML("")},
		{"GET", configPath, search},
		{"POST", configPath, appYAML("a: 2")},
		{"DELETE", configPath, appYAML("")},
		{"GET", "/rollcall/v1/appconfig", nil},
		{"GET", "/rollcall/v1/appconfig/versions", appYAML("")},
		{"GET", "/rollcall/v1/ca", nil},
	} {
		status, body := request(t, n, c.method, c.path, c.params)
		require.Equal(t, http.StatusServiceUnavailable, status, "%v: %s", c, body)
		require.Contains(t, body, fingerprint)
	}

	problemtest.Await(t, statusOf(t, n), api.ProblemUndecryptable)
	require.NoError(t, os.WriteFile(path, append(next, former...), 0o600))
	problemtest.AwaitEnd(t, statusOf(t, n), api.ProblemUndecryptable)
	require.Eventually(t, func() bool { return readyz(t, n) == "ok\n" }, nodeWait, 50*time.Millisecond)
	_, body := request(t, n, "GET", configPath, appYAML(""))
	require.Equal(t, "a: 1", body)
	var saved bytes.Buffer
	require.NoError(t, adminOf(t, n).SaveSnapshot(t.Context(), &saved, false))
	_, err := VerifyBackup(&saved, next)
	require.NoError(t, err, "the previous secret is no longer needed")
}

func adminOf(t *testing.T, n *Node) *admin.Client {
	t.Helper()
	admin, err := admin.New(n.HTTPAddr(), OperatorToken(n.cfg.DataDir, n.HTTPAddr()), "test")
	require.NoError(t, err)
	return admin
}

func TestSecret_LostForGood_SealedDataCanBeDropped(t *testing.T) {
	cfg, _, _ := sealedFolder(t, "/rollcall/v1/ca")
	require.NoError(t, os.WriteFile(filepath.Join(cfg.DataDir, "secret"), []byte(peernet.NewSecret()), 0o600))
	n := runNode(t, cfg)
	admin := adminOf(t, n)
	var saved bytes.Buffer
	require.NoError(t, admin.SaveSnapshot(t.Context(), &saved, false))
	done, err := admin.RestoreSnapshotWith(t.Context(), &saved, api.RestoreOptions{WithoutSealed: true})
	require.NoError(t, err)
	require.Equal(t, api.Sealed{Configurations: []string{"public/g/app.yaml"}, Authority: true}, done.LeftOut)
	require.Equal(t, "ok\n", readyz(t, n))
	status, body := request(t, n, "GET", configPath, appYAML(""))
	require.Equal(t, http.StatusServiceUnavailable, status, "a client keeps its copy: %s", body)
	status, body = request(t, n, "POST", configPath, appYAML("a: 2"))
	require.Equal(t, http.StatusOK, status, body)
	_, body = request(t, n, "GET", configPath, appYAML(""))
	require.Equal(t, "a: 2", body)
}
