//go:build linux

package appconfig

import (
	"crypto/md5" //nolint:gosec // the protocol's checksum
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// BenchmarkRollout measures the CPU time of three nodes for one rollout with steps of 5 s.
func BenchmarkRollout(b *testing.B) {
	for _, listeners := range []int{500, 5000} {
		b.Run(fmt.Sprint(listeners), func(b *testing.B) {
			c := StartCluster(b, 3)
			file := filepath.Join(b.TempDir(), shopFile)
			publish := func(content string, flags ...string) {
				require.NoError(b, os.WriteFile(file, []byte(content), 0o600))
				c.Nodes[0].RequireTool(b, append([]string{"appconfig", "set", shopFile, file}, flags...)...)
			}
			publish(firstValue)
			for n := range listeners {
				followConfig(b, c.Nodes[n%len(c.Nodes)], fmt.Sprintf("127.1.%d.%d", n/250, 1+n%250))
			}
			before := UsageOf(b, c.Nodes)
			began := time.Now()
			publish("good", "--rollout", "--min-healthy=5s")
			var cpu time.Duration
			for n, after := range UsageOf(b, c.Nodes) {
				cpu += after.CPU - before[n].CPU
			}
			b.ReportMetric(time.Since(began).Seconds(), "s")
			b.ReportMetric(cpu.Seconds(), "s-CPU")
		})
	}
}

// followConfig connects a listener that confirms each content of shopFile.
func followConfig(b *testing.B, n *Node, ip string) {
	b.Helper()
	changed := make(chan struct{}, 1)
	conn := Connect(b, n.GRPCAddr(), WithClientIP(ip), WithHandler(func(Message) {
		select {
		case changed <- struct{}{}:
		default:
		}
	}))
	name := Fields{"group": ConfigGroup, "dataId": shopFile}
	confirm := func() error {
		var read struct{ Content string }
		if err := conn.Ask("ConfigQueryRequest", name, &read); err != nil {
			return err
		}
		known := name.With(Fields{"md5": fmt.Sprintf("%x", md5.Sum([]byte(read.Content)))}) //nolint:gosec // as above
		_, err := conn.TryCall("ConfigBatchListenRequest", Fields{"listen": true, "configListenContexts": []Fields{known}})
		return err
	}
	require.NoError(b, confirm())
	go func() {
		for {
			select {
			case <-changed:
				_ = confirm() // the rollout fails without it
			case <-conn.Ended():
				return
			}
		}
	}()
}
