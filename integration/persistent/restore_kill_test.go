//go:build !race

package persistent

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func TestRestore_KilledAtAnyTime(t *testing.T) {
	t.Parallel()
	kills := 2
	if FullSize() {
		kills = 50
	}
	ForEachVictim(t, func(t *testing.T, nodes int, role string) {
		t.Helper()
		r := NewRestoreTrial(t, nodes)
		begin := time.Now()
		r.Nodes[0].Raw(t, http.MethodPost, "/rollcall/v1/snapshot", "", string(r.Backup),
			WithHeader("Content-Type", "application/octet-stream"))
		whole, restored := time.Since(begin), 0
		for k := range kills {
			victim := r.Victim(t, role)
			if r.Round(t, victim, func() {}, func() {
				Pause(t, whole*time.Duration(3*(2*k+1))/time.Duration(4*kills)) // from 0 to 1.5 times a restore
				victim.Kill(t)
			}) {
				restored++
			}
		}
		t.Logf("%d kills: %d times the restored state, %d times the former", kills, restored, kills-restored)
	})
}

// killer is added to package raftstore. It ends the process at the fault point that the file
// kill-at in the data folder names.
const killer = `package raftstore

import (
	"os"
	"slices"
	"syscall"
)

func init() {
	faultPoint = func(point string) {
		path := os.Args[slices.Index(os.Args, "--data-dir")+1] + "/kill-at"
		if name, _ := os.ReadFile(path); string(name) == point && os.Remove(path) == nil {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {}
		}
	}
}
`

func TestRestore_KilledAtEveryStep(t *testing.T) {
	Long(t)
	module, err := ModuleDir()
	require.NoError(t, err)
	program := Overlaid(t, map[string]string{filepath.Join(module, "raftstore", "killer.go"): killer})
	t.Parallel() // after the build, which would make other tests miss their deadlines
	ForEachVictim(t, func(t *testing.T, nodes int, role string) {
		t.Helper()
		r := NewRestoreTrial(t, nodes, WithProgram(program))
		points := []string{"part applied", "replacing", "replaced"}
		if role != "follower" {
			points = append(points, "verified", "part written", "committed")
		}
		for _, point := range points {
			victim := r.Victim(t, role)
			restored := r.Round(t, victim, func() {
				require.NoError(t, os.WriteFile(filepath.Join(victim.DataDir(), "kill-at"), []byte(point), 0o600))
			}, func() {
				require.Eventually(t, func() bool { return !victim.Running() }, Secs(60), Secs(0.01), point)
			})
			if point == "replacing" || point == "replaced" || point == "committed" {
				require.True(t, restored, "the last part was committed before %s", point)
			}
			t.Logf("killed at %q: restored %t", point, restored)
		}
	})
}
