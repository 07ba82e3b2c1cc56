package server

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/internal/testing/simulation"
	"rollcall/server/internal/access"
)

func TestLostData_ReopensAccessOnlyIfThereWasNeverAUser(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hadUser       bool
		lose          string // in the data directory; empty: all of it
		earlySnapshot bool   // from before the user; otherwise of the empty state after the loss
		want          int
	}{
		"present state":            {hadUser: true, lose: "raft", want: 403},
		"early snapshot":           {hadUser: true, lose: "raft", earlySnapshot: true, want: 403},
		"all disks":                {hadUser: true, want: 403},
		"all disks, early":         {hadUser: true, earlySnapshot: true, want: 403},
		"never a user":             {lose: "raft", want: 200},
		"never a user, a snapshot": {lose: "raft", earlySnapshot: true, want: 200},
	} {
		t.Run(name, func(t *testing.T) {
			simulation.Run(t, func(t *testing.T) {
				configs := recovery{nodes: 1}.configs(t)
				configs[0].Anonymous = access.AnonymousAuto
				n := runTogether(t, configs)[0]
				file := snapshotOf(t, n)
				if c.hadUser {
					addWriter(t, n, "ben")
				}
				require.NoError(t, n.Close())
				require.NoError(t, os.RemoveAll(filepath.Join(n.cfg.DataDir, c.lose)))
				configs[0].AwaitRestore = c.lose == ""

				n = runTogether(t, configs)[0]
				if !c.earlySnapshot {
					file = snapshotOf(t, n)
				}
				restoreInto(t, n, file, api.RestoreOptions{WithoutSealed: true})
				requireStatuses(t, n, c.want, lostPublish)
				if !c.hadUser {
					return
				}
				require.NotZero(t, n.persistent.Record(consistency.ClosedAccessRecord()).Version, "for the other nodes")
				require.NotEqual(t, 200, statusOfLine(t, n, "POST /nacos/v1/auth/users/admin?password="+lostPassword))

				roles := []string{account.RoleAdmin}
				require.NoError(t, operatorOf(t, n).AddUser(t.Context(), "anna", lostPassword, "", roles, false))
				requireStatuses(t, n, 200, lostLogin)
			})
		})
	}
}

func TestFolder_RaftFromBeforeTheFirstUser_StaysClosed(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		configs := recovery{nodes: 1}.configs(t)
		configs[0].Anonymous = access.AnonymousAuto
		raft := filepath.Join(configs[0].DataDir, "raft")
		early := t.TempDir()
		require.NoError(t, runTogether(t, configs)[0].Close())
		require.NoError(t, os.CopyFS(early, os.DirFS(raft)))
		n := runTogether(t, configs)[0]
		addWriter(t, n, "ben")
		require.NoError(t, n.Close())
		require.NoError(t, os.RemoveAll(raft))
		require.NoError(t, os.CopyFS(raft, os.DirFS(early)))

		n = runTogether(t, configs)[0]
		requireStatuses(t, n, 403, lostPublish)
		wait(t, func() bool { return n.persistent.Record(consistency.ClosedAccessRecord()).Version != 0 })
	})
}
