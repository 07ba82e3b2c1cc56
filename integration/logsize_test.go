//go:build !race

package integration

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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

// peakResident returns the most memory that the process had, in MB.
func (n *Node) peakResident(t *testing.T) (mb int) {
	t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.last.cmd.Process.Pid))
	require.NoError(t, err)
	_, line, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(line, &mb)
	require.NoError(t, err)
	return mb >> 10
}

func TestLogSize_OneLargeConfigurationPublishedOften(t *testing.T) {
	long(t)
	n, largest := StartNode(t), 0
	for k := range 1000 {
		publishConfig(t, n, "large", randomText(k, largeConfig))
		largest = max(largest, folderMB(filepath.Join(n.DataDir(), "raft"))) // backups have their own limit
	}
	t.Logf("the log and the snapshots had at most %d MB", largest)
	require.Less(t, largest, 100)
}

// The log of release 0.2.0 fills a disk until it refuses writes. That directory must still open.
func TestLogSize_AFullDiskRecovers(t *testing.T) {
	long(t)
	_, previous := BuildRevision(t, "7ef36c7")
	n := StartNode(t, WithProgram(previous), WithDataDir(filepath.Join(smallDisk(t, 100), "data")))
	written := 0
	for ; written < 200 && n.metric(t, "rollcall_raft_read_only") == 0; written++ {
		n.Do(t, "POST", "/nacos/v1/cs/configs", Params{"dataId": "large", "group": configGroup, "content": randomText(written, largeConfig)})
	}
	n.program = ""
	n.Restart(t)
	for k := range 200 {
		publishSoon(t, n, "large", randomText(written+k, largeConfig))
	}
	n.Restart(t)
	require.Equal(t, randomText(written+199, largeConfig), configAt(t, n, "large"))
}

func TestLogSize_AFollowerBehindASlowLinkCatchesUp(t *testing.T) {
	long(t)
	network := StartNetwork(t)
	c := StartCluster(t, 3, network.On())
	leader, slow := c.await(t), c.followers(t)[0]
	publishConfig(t, leader, "large", randomText(0, largeConfig))
	slow.Restart(t)
	steady := slow.resident(t)
	cable := fmt.Sprintf("rc%dx%s", network.third, slow.host[strings.LastIndex(slow.host, ".")+1:])
	if err := run(strings.Fields("ip netns exec " + network.tag + "-hub tc qdisc add dev " + cable + " root tbf rate 100mbit burst 256kb latency 50ms")...); err != nil {
		t.Skipf("SKIP: the rate of a link cannot be limited here: %v", err)
	}
	written := 0
	for _, missed := range []int{140, 28} { // it needs a snapshot, or mostly the log
		slow.Stop(t)
		for range missed {
			written++
			publishConfig(t, leader, "large", randomText(written, largeConfig))
		}
		leaderSteady, begin := leader.resident(t), time.Now()
		require.NoError(t, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", leader.last.cmd.Process.Pid), []byte("5"), 0)) // resets the peak
		require.NoError(t, slow.Start())
		require.Equal(t, randomText(written, largeConfig), configAt(t, slow, "large"))
		t.Logf("%d writes behind: caught up in %s; follower %d MB, peak %d MB; leader %d MB, peak %d MB",
			missed, time.Since(begin).Round(100*time.Millisecond), steady, slow.peakResident(t), leaderSteady, leader.peakResident(t))
		require.LessOrEqual(t, slow.peakResident(t), 2*steady+64)
		require.LessOrEqual(t, leader.peakResident(t), 2*leaderSteady+64)
	}
}
