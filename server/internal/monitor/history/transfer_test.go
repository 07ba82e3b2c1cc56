package history

import (
	"bytes"
	"encoding/gob"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// A node ignores a file that is a day old, so starting one on the fixture does not show this. Gob drops a renamed field
// without an error.
func TestTracker_ReadsTheFileOfRelease050(t *testing.T) {
	const archive, name = "../../../testdata/releases/1b8ec5e.tar.gz", "standalone-15/service-history"
	dir := t.TempDir()
	out, err := exec.CommandContext(t.Context(), "tar", "-xzmof", archive, "-C", dir, name).CombinedOutput()
	require.NoError(t, err, "%s", out)
	p, err := (&Tracker{file: filepath.Join(dir, name)}).readFile()
	require.NoError(t, err)
	db := p.Services[naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "db"}]
	require.Len(t, p.Services, 6)
	require.Equal(t, timeline{InTraffic: 1, Hour: series{{Slot: 27248, High: 1}}, Day: series{{Slot: 32400, High: 1}}}, db.Timeline)
	require.WithinDuration(t, time.Date(2026, time.December, 30, 12, 1, 20, 0, time.UTC), p.Saved, time.Second)
	require.Equal(t, []gap{{To: p.Began}}, p.Gaps)
	require.Len(t, p.Publications, 5)
	emergency := naming.ServiceKey{Namespace: "prod", Group: naming.DefaultGroup, Name: "emergency.yaml"}
	require.Equal(t, Version{Config: emergency, Number: 2}, p.Publications[0].Version)
	require.Equal(t, "lead@127.0.0.1", p.Publications[0].Author)
	require.WithinRange(t, p.Publications[0].Time, p.Began, p.Saved)
}

func TestTracker_ConvertsTheCrashesOfRelease050(t *testing.T) {
	type address struct {
		Last, Restarting time.Time
		Before           struct{ Orderly, Ends uint8 }
		Away, Vacant     bool
	}
	var old struct {
		Timeline timeline
		Ends     struct {
			Addresses map[naming.InstanceKey]address
		}
	}
	now := time.Now()
	lost := address{Last: now.Add(-lossDelay), Away: true, Vacant: true}
	lost.Before.Orderly, lost.Before.Ends, old.Timeline.InTraffic = 0b111, 3, 1
	old.Ends.Addresses = map[naming.InstanceKey]address{{Port: 1}: lost, {Port: 2}: lost, {Port: 3}: {Last: now, Restarting: lost.Last}}
	var encoded bytes.Buffer
	var s service
	require.NoError(t, gob.NewEncoder(&encoded).Encode(old))
	require.NoError(t, gob.NewDecoder(&encoded).Decode(&s))
	s.convert()
	require.Equal(t, []any{2, true, 1}, []any{s.loss(now).Count, s.loss(now).Certain, s.crashLoop(now).Count})
}
