package server

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"rollcall/internal/problem"

	"rollcall/raftstore"
	"rollcall/server/internal/access"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

// lastRelease is the format of release 7ef36c7.
const lastRelease = "2"

func publicConfig(id string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: id}
}

func publishVersions(t *testing.T, n *Node, id string, w appconfig.Write, contents ...string) {
	t.Helper()
	for _, content := range contents {
		_, err := n.configs.Set(t.Context(), publicConfig(id), appconfig.Config{Content: content}, w)
		require.NoError(t, err)
	}
}

// versionsOf returns number, action and content of all versions of a configuration, the newest first.
func versionsOf(t *testing.T, n *Node, id string) (out []string) {
	t.Helper()
	require.NoError(t, n.persistent.WaitConsistent(t.Context()))
	history, err := n.configs.History(publicConfig(id))
	require.NoError(t, err)
	for _, described := range history {
		v, err := n.configs.Version(t.Context(), publicConfig(id), described.Number)
		require.NoError(t, err)
		out = append(out, fmt.Sprint(v.Number, " ", v.Action, " ", v.Content))
	}
	return out
}

func backupOf(t *testing.T, n *Node) ([]byte, api.Backup) {
	t.Helper()
	var saved bytes.Buffer
	require.NoError(t, adminOf(t, n).SaveSnapshot(t.Context(), &saved, false))
	described, err := InspectBackup(bytes.NewReader(saved.Bytes()))
	require.NoError(t, err)
	return saved.Bytes(), described
}

func readAll(t *testing.T, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	require.NoError(t, err)
	return b
}

func requireHistoryOfFixture(t *testing.T, n *Node) {
	t.Helper()
	require.Equal(t, []string{"2 changed greeting: welcome", "1 created greeting: hello"}, versionsOf(t, n, "app.yaml"))
	require.Equal(t, []string{"2 removed ", "1 created old"}, versionsOf(t, n, "gone"))
}

// requireConversion checks the history of the fixture before and after the first publication.
func requireConversion(t *testing.T, n *Node, format int) {
	t.Helper()
	requireHistoryOfFixture(t, n)
	publishVersions(t, n, "first", appconfig.Write{}, "x")
	wait(t, func() bool { return len(n.persistent.Records(naming.ServiceKey{}, appconfig.CollectionVersions)) == 6 })
	requireHistoryOfFixture(t, n)
	_, described := backupOf(t, n)
	require.Equal(t, []int{format, 4, 6}, []int{described.Format, described.Configurations, described.ConfigVersions})
}

// withoutChecks returns a backup without the settings of clusters. Their headers need a data key, which
// starts the conversion.
func withoutChecks(t *testing.T, backup []byte) *bytes.Buffer {
	t.Helper()
	file, err := raftstore.ReadBackup(bytes.NewReader(backup))
	require.NoError(t, err)
	isCheck := func(r consistency.Record) bool { return r.Collection == consistency.CollectionClusters }
	file.SetContent(slices.DeleteFunc(file.Content(), isCheck))
	out := new(bytes.Buffer)
	require.NoError(t, file.Encode(out))
	return out
}

func TestFormats_ConfigurationsOfTheLastRelease_KeepTheirHistory(t *testing.T) {
	t.Parallel()
	f := readFixture(t, lastRelease)
	for _, part := range []string{"log", "snapshot"} {
		cfg := folderConfig(t, f.unpack(t, part))
		n := runNode(t, cfg)
		requireConversion(t, n, 8) // a check has a header
		require.NoError(t, n.Close())
		n = runNode(t, cfg)
		require.NoError(t, n.persistent.WaitConsistent(t.Context()))
		_, err := n.configs.Restore(t.Context(), publicConfig("gone"), 1, appconfig.Write{})
		require.NoError(t, err)
		require.Equal(t, []string{"3 restored old", "2 removed ", "1 created old"}, versionsOf(t, n, "gone"))
	}
}

func TestRestore_BackupOfTheLastRelease_ReplacesNewerConfigurations(t *testing.T) {
	t.Parallel()
	f, n := readFixture(t, lastRelease), runNode(t, nodeConfig(t))
	publishVersions(t, n, "app.yaml", appconfig.Write{}, "a", "b", "c")
	options := api.RestoreOptions{SecretFile: readAll(t, f.unpack(t, "snapshot/secret"))}
	backup := withoutChecks(t, readAll(t, f.unpack(t, "backup")))
	done, err := adminOf(t, n).RestoreSnapshotWith(t.Context(), backup, options)
	require.NoError(t, err)
	require.Zero(t, done.LeftOut)
	requireHistoryOfFixture(t, n)
	_, described := backupOf(t, n)
	require.Less(t, described.Format, 6, "reading converts nothing")
	require.Zero(t, described.ConfigVersions)
	requireConversion(t, n, 6)
}

func TestRestore_VersionsAndReleases_NeedTheSecretOfTheBackup(t *testing.T) {
	t.Parallel()
	source, target := runNode(t, nodeConfig(t)), runNode(t, nodeConfig(t))
	publishVersions(t, source, "app.yaml", appconfig.Write{}, "a", "b")
	publishVersions(t, source, "app.yaml", appconfig.Write{Rule: appconfig.Rule{Tag: "canary"}}, "gray")
	require.NoError(t, source.configs.SetSyntaxMode(t.Context(), source.router.Direct(), "shop", appconfig.SyntaxRefuse))
	publishVersions(t, target, "app.yaml", appconfig.Write{}, "own")
	backup, described := backupOf(t, source)
	require.Equal(t, []int{6, 1, 3, 1}, []int{described.Format, described.Configurations, described.ConfigVersions, described.Other})
	require.Len(t, described.Secrets, 1)

	secret := readAll(t, filepath.Join(source.cfg.DataDir, "secret"))
	_, err := VerifyBackup(bytes.NewReader(backup), secret)
	require.NoError(t, err)
	_, err = VerifyBackup(bytes.NewReader(backup), []byte(peernet.NewSecret()))
	require.ErrorContains(t, err, described.Secrets[0]+" (encrypted: 1 configurations")

	restore := func(o api.RestoreOptions) (api.Restored, error) {
		return adminOf(t, target).RestoreSnapshotWith(t.Context(), bytes.NewReader(backup), o)
	}
	_, err = restore(api.RestoreOptions{})
	require.ErrorContains(t, err, described.Secrets[0])
	require.Equal(t, []string{"1 created own"}, versionsOf(t, target, "app.yaml"))

	_, err = restore(api.RestoreOptions{SecretFile: secret})
	require.NoError(t, err)
	require.Equal(t, versionsOf(t, source, "app.yaml"), versionsOf(t, target, "app.yaml"))
	v, err := target.configs.GetFor(t.Context(), publicConfig("app.yaml"), appconfig.Client{Tag: "canary"})
	require.NoError(t, err)
	require.Equal(t, "gray", v.Content)
	again, _ := backupOf(t, target)
	_, err = VerifyBackup(bytes.NewReader(again), readAll(t, filepath.Join(target.cfg.DataDir, "secret")))
	require.NoError(t, err)

	done, err := restore(api.RestoreOptions{WithoutSealed: true})
	require.NoError(t, err)
	require.Equal(t, []string{"public/DEFAULT_GROUP/app.yaml"}, done.LeftOut.Configurations)
	require.Equal(t, appconfig.SyntaxRefuse, target.configs.SyntaxMode("shop"))
	publishVersions(t, target, "app.yaml", appconfig.Write{}, "anew")
	require.Equal(t, []string{"5 created anew", "4 removed ", "3 created gray", "2 changed b", "1 created a"},
		versionsOf(t, target, "app.yaml"), "the cluster continues the other one, and can read its own history")

	target = runNode(t, nodeConfig(t))
	_, err = restore(api.RestoreOptions{WithoutSealed: true})
	require.NoError(t, err)
	require.Empty(t, target.persistent.Records(naming.ServiceKey{}, appconfig.CollectionVersions))
	publishVersions(t, target, "app.yaml", appconfig.Write{}, "anew")
	require.Equal(t, []string{"1 created anew"}, versionsOf(t, target, "app.yaml"))
}

func dataKeyOf(t *testing.T, n *Node) []byte {
	t.Helper()
	backup, _ := backupOf(t, n)
	file, err := raftstore.ReadBackup(bytes.NewReader(backup))
	require.NoError(t, err)
	secrets, err := peernet.ParseSecrets(readAll(t, filepath.Join(n.cfg.DataDir, "secret")))
	require.NoError(t, err)
	own := peernet.New("", problem.NewReporter(nil))
	require.NoError(t, own.Use(secrets))
	keys, err := access.OpenKeys(file.Content(), peernet.New("", problem.NewReporter(nil)), own)
	require.NoError(t, err)
	require.NotEmpty(t, keys.DataKey())
	return keys.DataKey()
}

func TestReplaceConfigKey(t *testing.T) {
	t.Parallel()
	n := runNode(t, folderConfig(t, t.TempDir()))
	publishVersions(t, n, "app.yaml", appconfig.Write{}, "a", "b")
	history := versionsOf(t, n, "app.yaml")
	backup, _ := backupOf(t, n)
	former := dataKeyOf(t, n)

	require.NoError(t, adminOf(t, n).Do(t.Context(), endpoint.ReplaceConfigKey, nil, nil))
	require.Equal(t, history, versionsOf(t, n, "app.yaml"))
	require.Len(t, dataKeyOf(t, n), len(former), "the previous key is dropped")
	records := slices.Concat(n.persistent.Records(naming.ServiceKey{}, appconfig.Collection), n.persistent.Records(naming.ServiceKey{}, appconfig.CollectionVersions))
	readable, _ := appconfig.Readable(records, former, nil)
	require.Empty(t, readable)

	require.NoError(t, adminOf(t, n).AddUser(t.Context(), "ben", "", "", []string{"writer"}, true))
	token, err := adminOf(t, n).AddSecret(t.Context(), "ben")
	require.NoError(t, err)
	status, _, body := auditCall(t, n, "POST /rollcall/v1/configs/key", "", "Authorization", "Bearer "+token)
	require.Equal(t, http.StatusForbidden, status, body)
	var lines []api.AuditLine
	wait(t, func() bool { lines = auditOf(t, n, api.AuditQuery{Kind: api.AuditKey}); return len(lines) > 0 })
	require.Len(t, lines, 1)
	require.Equal(t, "appconfig replaced", lines[0].Name+" "+lines[0].Action+string(lines[0].Before)+string(lines[0].After))

	_, err = adminOf(t, n).RestoreSnapshot(t.Context(), bytes.NewReader(backup), false)
	require.NoError(t, err)
	require.Equal(t, history, versionsOf(t, n, "app.yaml"), "a backup has its own key")
}
