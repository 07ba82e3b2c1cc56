package server

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/internal/endpoint"
	"rollcall/internal/testing/simulation"
	"rollcall/naming"
	"rollcall/server/internal/access"
)

func snapshotOf(t *testing.T, n *Node) []byte {
	t.Helper()
	var file bytes.Buffer
	require.NoError(t, operatorOf(t, n).SaveSnapshot(t.Context(), &file, false))
	return file.Bytes()
}

func restoreInto(t *testing.T, n *Node, file []byte, o api.RestoreOptions) api.Restored {
	t.Helper()
	done, err := operatorOf(t, n).RestoreSnapshotWith(t.Context(), bytes.NewReader(file), o)
	require.NoError(t, err)
	return done
}

func undo(t *testing.T, n *Node, done api.Restored) api.Restored {
	t.Helper()
	file, err := os.ReadFile(done.Previous.File)
	require.NoError(t, err)
	return restoreInto(t, n, file, api.RestoreOptions{})
}

func userNames(t *testing.T, n *Node) (names []string) {
	t.Helper()
	users, err := operatorOf(t, n).CallForm(t.Context(), endpoint.ListUsers, endpoint.AccountsQuery{})
	require.NoError(t, err)
	for _, u := range users {
		names = append(names, u.Name)
	}
	return names
}

func addWriter(t *testing.T, n *Node, name string) {
	t.Helper()
	require.NoError(t, n.guard.AddUser(t.Context(), name, lostPassword, account.RoleWriter))
}

func authorityOf(t *testing.T, n *Node) []byte {
	t.Helper()
	require.NoError(t, n.guard.MakeAuthority(t.Context()))
	key, err := n.guard.Derive("test")
	require.NoError(t, err)
	return key
}

func TestRestore_OwnSnapshot_KeepsAccessAndKeys_AndCanBeUndone(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		ctx, nodes := t.Context(), runTogether(t, recovery{nodes: 3}.configs(t))
		n := nodes[0]
		if n.persistent.State().LeaderName == n.cfg.Node { // a follower passes the restore on
			n = nodes[1]
		}
		requireStatuses(t, n, 200, lostPublish)
		addWriter(t, n, "anna")
		session, _, err := operatorOf(t, n).Login(ctx, "anna", lostPassword)
		require.NoError(t, err)
		authorityOf(t, n)
		file := snapshotOf(t, n)

		require.NoError(t, operatorOf(t, n).RemoveUser(ctx, "anna"))
		addWriter(t, n, "ben")
		require.NoError(t, operatorOf(t, n).Do(ctx, endpoint.RotateCA, nil, api.CARotation{Step: api.CANow}))
		require.NoError(t, n.guard.ReplaceKeys(ctx, n.router.Direct()))
		require.NoError(t, operatorOf(t, n).Do(ctx, endpoint.ReplaceConfigKey, nil, nil))
		requireStatuses(t, n, 200, lostPublish+"0")
		ca := authorityOf(t, n)
		dataKey, _, err := n.guard.DataKey()
		require.NoError(t, err)
		signing := n.persistent.Record(consistency.RecordKey{Collection: access.CollectionKeys, Name: "2"})
		require.NotEmpty(t, signing.Value)

		content := func() string {
			_, body := request(t, n, "GET", "/nacos/v1/cs/configs", map[string][]string{"dataId": {"shop"}, "group": {"DEFAULT_GROUP"}})
			return body
		}
		done := restoreInto(t, n, file, api.RestoreOptions{})
		require.True(t, done.KeepsAccess)
		for _, d := range done.Differences {
			require.Empty(t, d.Grants, d.Name)
		}
		require.Equal(t, "10", content())
		require.Equal(t, []string{"ben"}, userNames(t, n))
		requireStatuses(t, n, 403, lostLogin, "GET /nacos/v1/auth/users?pageNo=1&pageSize=9&accessToken="+session)
		require.Equal(t, ca, authorityOf(t, n))
		require.Equal(t, signing.Value, n.persistent.Record(signing.RecordKey).Value)
		require.Zero(t, n.persistent.Record(consistency.RecordKey{Collection: access.CollectionKeys, Name: "1"}).Version)

		wait(t, func() bool {
			key, _, _ := n.guard.DataKey()
			return bytes.Equal(key, dataKey)
		})
		require.Equal(t, "10", content(), "encrypted again with the present data key")

		for _, node := range nodes {
			require.FileExists(t, filepath.Join(node.cfg.DataDir, "backups", filepath.Base(done.Previous.File)))
		}
		for range 8 { // as a script that retries
			restoreInto(t, n, file, api.RestoreOptions{})
			time.Sleep(10 * time.Second) //nolint:forbidigo // simulated time, in which the schedules must save nothing
		}
		undo(t, n, done)
		require.Equal(t, "100", content())
	})
}

func TestRestore_OfEqualContents_ChangesNothing(t *testing.T) {
	t.Parallel()
	n := runNode(t, nodeConfig(t))
	const config = "/nacos/v1/cs/configs?group=DEFAULT_GROUP&content=1&dataId="
	requireStatuses(t, n, 200, "POST "+config+"kept")
	file := snapshotOf(t, n)
	requireStatuses(t, n, 200, "POST "+config+"removed", "DELETE "+config+"removed")
	done := restoreInto(t, n, file, api.RestoreOptions{})
	require.Empty(t, done.Differences)
	require.Nil(t, done.Previous)
	require.Equal(t, []string{"1 created 1"}, versionsOf(t, n, "kept"))
	require.Equal(t, []string{"2 removed ", "1 created 1"}, versionsOf(t, n, "removed"))
}

func TestRestore_OtherSnapshot_ReplacesAccess_AndSoDoesItsUndo(t *testing.T) {
	t.Parallel()
	other, n := runNode(t, lostConfig(t, access.AnonymousAuto)), runNode(t, lostConfig(t, access.AnonymousAuto))
	secret, err := os.ReadFile(filepath.Join(other.cfg.DataDir, "secret"))
	require.NoError(t, err)
	foreign := api.RestoreOptions{SecretFile: secret}
	withoutUsers := snapshotOf(t, other)
	require.Nil(t, restoreInto(t, n, withoutUsers, foreign).Previous, "there was nothing to save")

	addWriter(t, other, "stranger")
	addWriter(t, n, "anna")
	early := snapshotOf(t, n)
	require.NoError(t, operatorOf(t, n).RemoveUser(t.Context(), "anna"))
	addWriter(t, n, "ben")
	ca := authorityOf(t, n)

	withLeaver := snapshotOf(t, other)
	addWriter(t, other, "successor")
	require.NoError(t, operatorOf(t, other).RemoveUser(t.Context(), "stranger"))
	recovered := snapshotOf(t, other)
	done := restoreInto(t, n, recovered, foreign)
	require.False(t, done.KeepsAccess)
	require.Equal(t, []string{"successor"}, userNames(t, n))
	require.Nil(t, restoreInto(t, n, recovered, foreign).Previous, "a repeat displaces no backup")
	require.True(t, restoreInto(t, n, withLeaver, foreign).KeepsAccess, "this cluster continues the other one")
	require.Equal(t, []string{"successor"}, userNames(t, n))

	require.False(t, undo(t, n, done).KeepsAccess)
	require.Equal(t, []string{"ben"}, userNames(t, n))
	require.Equal(t, ca, authorityOf(t, n))

	require.True(t, restoreInto(t, n, early, api.RestoreOptions{}).KeepsAccess)
	require.Equal(t, []string{"ben"}, userNames(t, n))

	closed := consistency.ClosedAccessRecord()
	require.NoError(t, n.router.Direct().Update(t.Context(), consistency.Update{RecordKey: closed, Value: []byte("{}")}))
	restoreInto(t, n, snapshotOf(t, runNode(t, lostConfig(t, access.AnonymousAuto))), api.RestoreOptions{WithoutSealed: true})
	require.Empty(t, userNames(t, n))
	require.NotZero(t, n.persistent.Record(closed).Version)
}

func TestRestore_SnapshotNewerThanTheDisk_ReplacesAccess(t *testing.T) {
	t.Parallel()
	cfg, image := lostConfig(t, access.AnonymousWrite), t.TempDir()
	n := runNode(t, cfg)
	requireStatuses(t, n, 200, lostPublish)
	require.NoError(t, n.Close())
	require.NoError(t, os.CopyFS(image, os.DirFS(cfg.DataDir)))

	n = runNode(t, cfg)
	for k := range 10 {
		requireStatuses(t, n, 200, lostPublish+fmt.Sprint(k))
	}
	addWriter(t, n, "anna")
	file := snapshotOf(t, n)
	require.NoError(t, n.Close())

	cfg.DataDir = image
	n = runNode(t, cfg)
	require.False(t, restoreInto(t, n, file, api.RestoreOptions{}).KeepsAccess)
	require.Equal(t, []string{"anna"}, userNames(t, n))
}

func TestRestore_OwnSnapshot_KeepsDrains_AndRestoresOtherOverrides(t *testing.T) {
	t.Parallel()
	n := runNode(t, lostConfig(t, access.AnonymousWrite))
	const instance, drain = "/nacos/v1/ns/instance?serviceName=db&ephemeral=false&ip=127.0.0.1&port=", "/rollcall/v1/instances/drain?service=db&"
	change := func(method string, ports ...string) {
		for _, port := range ports {
			requireStatuses(t, n, 200, method+" "+drain+"wait=0s&address=127.0.0.1:"+port)
		}
	}
	states := func() (all []string) {
		svc, _ := n.registry.Service(naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "db"})
		for _, i := range svc.Instances {
			o := svc.Overrides[i.Key()]
			all = append(all, fmt.Sprint(i.Port, " drained=", o.Drain() != nil, " weighted=", o != nil && o.Weight != nil))
		}
		return all
	}
	for port := range 5 {
		requireStatuses(t, n, 200, fmt.Sprint("POST ", instance, port+1))
	}
	requireStatuses(t, n, 200, "PUT "+instance+"2&weight=5", "PUT "+instance+"3&weight=5")
	change("POST", "1", "2")
	file := snapshotOf(t, n)
	change("DELETE", "1", "2")
	change("POST", "3", "4")
	require.Empty(t, restoreInto(t, n, file, api.RestoreOptions{DryRun: true}).Differences)

	requireStatuses(t, n, 200, "PUT "+instance+"4&weight=7")
	restoreInto(t, n, file, api.RestoreOptions{})
	require.ElementsMatch(t, []string{
		"1 drained=false weighted=false", "2 drained=false weighted=true", "3 drained=true weighted=true",
		"4 drained=true weighted=false", "5 drained=false weighted=false",
	}, states())
}

func TestRestore_WithoutABackupOfThePresentData_ChangesNothing(t *testing.T) {
	t.Parallel()
	cfg := lostConfig(t, access.AnonymousWrite)
	cfg.BackupDir = filepath.Join(t.TempDir(), "not-mounted")
	n := runNode(t, cfg)
	empty := snapshotOf(t, n)
	restoreInto(t, n, empty, api.RestoreOptions{})

	requireStatuses(t, n, 200, lostPublish)
	_, err := operatorOf(t, n).RestoreSnapshot(t.Context(), bytes.NewReader(empty), false)
	require.ErrorContains(t, err, "nothing was restored")
	require.ErrorContains(t, err, cfg.BackupDir)
	requireStatuses(t, n, 200, lostContent)
}
