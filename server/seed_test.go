package server

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/testing/simulation"
)

// seedFolder returns a folder with pairs of name and content.
func seedFolder(t *testing.T, pairs ...string) string {
	t.Helper()
	dir := t.TempDir()
	for pair := range slices.Chunk(pairs, 2) {
		name := filepath.Join(dir, pair[0])
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, []byte(pair[1]), 0o600))
	}
	return dir
}

// configCall calls Nacos's route for a configuration of the default group. It returns "" for 404.
func configCall(t *testing.T, n *Node, method, namespace, dataID, content string) string {
	t.Helper()
	status, body := request(t, n, method, "/nacos/v1/cs/configs", url.Values{"tenant": {namespace}, "group": {"DEFAULT_GROUP"}, "dataId": {dataID}, "content": {content}})
	if status == 404 {
		return ""
	}
	require.Equal(t, 200, status, body)
	return body
}

func TestSeed_LoadsBeforeReady_AndOnlyOnce(t *testing.T) {
	cfg := nodeConfig(t)
	cfg.AppConfigSeed = seedFolder(t, "a", "1", "DEFAULT_GROUP/b", "2") + ",test=" + seedFolder(t, "a", "3")
	n := runNode(t, cfg)
	require.Equal(t, "1", configCall(t, n, "GET", "", "a", ""))
	require.Equal(t, "3", configCall(t, n, "GET", "test", "a", ""))
	_, lines := request(t, n, "GET", "/rollcall/v1/audit", nil)
	require.Contains(t, lines, `"appconfig-seed"`)
	configCall(t, n, "POST", "", "a", "changed")
	configCall(t, n, "DELETE", "", "b", "")
	require.NoError(t, n.Close())

	for _, seed := range []string{seedFolder(t, "a", "1", "b", "2", "c", "3"), filepath.Join(t.TempDir(), "gone")} {
		cfg.AppConfigSeed = seed
		n = runNode(t, cfg)
		for id, want := range map[string]string{"a": "changed", "b": "", "c": ""} {
			require.Equal(t, want, configCall(t, n, "GET", "", id, ""), id)
		}
		require.NoError(t, n.Close())
	}
}

func TestSeed_Dump_LoadsItsNamespaces(t *testing.T) {
	dump := func(rows string) string {
		return filepath.Join(seedFolder(t, "a.sql", "INSERT INTO config_info (tenant_id, data_id, content) VALUES "+rows+";"), "a.sql")
	}
	cfg := nodeConfig(t)
	cfg.AppConfigSeed = dump("('', 'a', '1'), ('dev', 'a', '2')") + ",test=" + dump("('test', 'b', '3'), ('', 'b', '4')")
	n := runNode(t, cfg)
	for k, want := range map[[2]string]string{{"", "a"}: "1", {"dev", "a"}: "2", {"test", "b"}: "3", {"", "b"}: ""} {
		require.Equal(t, want, configCall(t, n, "GET", k[0], k[1], ""), k)
	}
}

func TestSeed_ClusterHasHadConfigurations_IsNotRead(t *testing.T) {
	cfg := nodeConfig(t)
	n := runNode(t, cfg)
	configCall(t, n, "POST", "", "own", "1")
	require.NoError(t, n.Close())
	cfg.AppConfigSeed = seedFolder(t, "a", "1")
	require.Empty(t, configCall(t, runNode(t, cfg), "GET", "", "a", ""))
}

func TestSeed_Interrupted_IsCompletedWithoutUndoingChanges(t *testing.T) {
	cfg := nodeConfig(t)
	n := runNode(t, cfg)
	begun := consistency.Update{RecordKey: consistency.RecordKey{Collection: "appconfig-seed"}, Value: []byte(`{"state":"loading"}`)}
	require.NoError(t, n.router.Direct().Update(t.Context(), begun))
	configCall(t, n, "POST", "", "a", "changed")
	configCall(t, n, "POST", "", "b", "2")
	configCall(t, n, "DELETE", "", "b", "")
	require.NoError(t, n.Close())

	cfg.AppConfigSeed = seedFolder(t, "a", "1", "b", "2", "c", "3")
	n = runNode(t, cfg)
	for id, want := range map[string]string{"a": "changed", "b": "", "c": "3"} {
		require.Equal(t, want, configCall(t, n, "GET", "", id, ""), id)
	}
}

func TestSeed_Faulty_StopsTheNodeAndCanBeCorrected(t *testing.T) {
	cfg := nodeConfig(t)
	dump := filepath.Join(seedFolder(t, "a.sql", "INSERT INTO config_info (data_id, content) VALUES ('a', 'wrong');"), "a.sql")
	for seed, text := range map[string]string{
		"dev=" + dump: "no configuration in the namespace dev",

		seedFolder(t, "a", "wrong", "b.json", "{\n secret"): "DEFAULT_GROUP/b.json of namespace public: line 2",
		seedFolder(t, "a", "wrong", "G/old/b", "1"):         "G/old is no configuration",
		seedFolder(t): "has no configuration",
	} {
		cfg.AppConfigSeed = seed
		n, err := newNode(cfg)
		require.NoError(t, err)
		require.NoError(t, n.Start())
		select {
		case err = <-n.Failed():
		case <-time.After(nodeWait):
		}
		require.Error(t, n.Ready())
		require.NoError(t, n.Close())
		require.ErrorContains(t, err, text)
		require.NotContains(t, err.Error(), "secret")
	}
	cfg.AppConfigSeed = seedFolder(t, "a", "1")
	require.Equal(t, "1", configCall(t, runNode(t, cfg), "GET", "", "a", ""))

	cfg.AppConfigSeed = "test="
	require.ErrorContains(t, cfg.Validate(), "NAMESPACE=PATH")
}

func TestSeed_SeveralNodes_LoadOnce(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		var files []string
		for k := range 20 {
			files = append(files, fmt.Sprint("c", k), "1")
		}
		seed, network := seedFolder(t, files...), "127.0.1."
		var nodes []*Node
		for _, host := range []string{"1", "2"} {
			cfg := DefaultConfig()
			cfg.Auth, cfg.Node, cfg.DataDir, cfg.Bind, cfg.AppConfigSeed = "observe", "n"+host, t.TempDir(), network+host, seed
			cfg.BootstrapExpect, cfg.Join, cfg.ShutdownTimeout = 2, network+"1:7847,"+network+"2:7847", time.Second
			n, err := newNode(cfg)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, n.Close()) })
			require.NoError(t, n.Start())
			nodes = append(nodes, n)
		}
		for _, n := range nodes {
			wait(t, func() bool { return n.Ready() == nil })
			for file := range slices.Chunk(files, 2) {
				_, body := request(t, n, "GET", "/rollcall/v1/config", url.Values{"dataId": {file[0]}})
				require.Contains(t, body, `"number":1,`)
			}
		}
	})
}
