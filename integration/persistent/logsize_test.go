//go:build !race

package persistent

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

const largeConfig = 220 << 10

// folderMB returns the sum of the sizes of the files in a folder.
func folderMB(dir string) int {
	var sum int64
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil {
			if file, err := entry.Info(); err == nil { // files come and go
				sum += file.Size()
			}
		}
		return nil
	})
	return int(sum >> 20)
}

func TestLogSize_OneLargeConfigurationPublishedOften(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	n, largest := StartNode(t), 0
	for k := range 1000 {
		PublishConfig(t, n, "large", RandomText(k, largeConfig))
		largest = max(largest, folderMB(filepath.Join(n.DataDir(), "raft"))) // backups have their own limit
	}
	t.Logf("the log and the snapshots had at most %d MB", largest)
	require.Less(t, largest, 100)
}

// The log of release 0.2.0 fills a disk until it refuses writes. That directory must still open.
func TestLogSize_AFullDiskRecovers(t *testing.T) {
	Long(t)
	Alone(t)
	_, previous := BuildRevision(t, "7ef36c7")
	n := StartNode(t, WithProgram(previous), WithDataDir(filepath.Join(SmallDisk(t, 100), "data")))
	written := 0
	for ; written < 200 && n.Metric(t, "rollcall_raft_read_only") == 0; written++ {
		n.Do(t, "POST", "/nacos/v1/cs/configs",
			Params{"dataId": "large", "group": ConfigGroup, "content": RandomText(written, largeConfig)})
	}
	n.Program = ""
	n.Restart(t)
	for k := range 200 {
		PublishSoon(t, n, "large", RandomText(written+k, largeConfig))
	}
	n.Restart(t)
	require.Equal(t, RandomText(written+199, largeConfig), ConfigAt(t, n, "large"))
}

func TestLogSize_AFollowerBehindASlowLinkCatchesUp(t *testing.T) {
	Long(t)
	Alone(t)
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	leader := c.AwaitLeader(t)
	slow := c.Followers(t)[0]
	PublishConfig(t, leader, "large", RandomText(0, largeConfig))
	slow.Restart(t)
	steady := slow.Resident(t)
	cable := fmt.Sprintf("rc%dx%s", network.Subnet, slow.Host[strings.LastIndex(slow.Host, ".")+1:])
	if err := RunCommand(strings.Fields("ip netns exec " + network.Tag + "-hub tc qdisc add dev " + cable +
		" root tbf rate 100mbit burst 256kb latency 50ms")...); err != nil {
		t.Skipf("SKIP: the rate of a link cannot be limited here: %v", err)
	}
	written := 0
	for _, missed := range []int{140, 28} { // it needs a snapshot, or mostly the log
		slow.Stop(t)
		for range missed {
			written++
			PublishConfig(t, leader, "large", RandomText(written, largeConfig))
		}
		leaderSteady := leader.Resident(t)
		begin := time.Now()
		// Resets the peak.
		require.NoError(t, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", leader.Cmd().Process.Pid), []byte("5"), 0))
		require.NoError(t, slow.Start())
		require.Equal(t, RandomText(written, largeConfig), ConfigAt(t, slow, "large"))
		t.Logf("%d writes behind: caught up in %s; follower %d MB, peak %d MB; leader %d MB, peak %d MB",
			missed, time.Since(begin).Round(100*time.Millisecond), steady, slow.PeakResident(t),
			leaderSteady, leader.PeakResident(t))
		require.LessOrEqual(t, slow.PeakResident(t), 2*steady+64)
		require.LessOrEqual(t, leader.PeakResident(t), 2*leaderSteady+64)
	}
}
