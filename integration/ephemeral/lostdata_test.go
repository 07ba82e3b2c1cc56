package ephemeral

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// neverHadUsers gives a node the file that lets it serve anonymous clients again after a loss of its data.
func neverHadUsers(t *testing.T) Option {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "access"), []byte("open\n"), 0o600))
	return WithDataDir(dir)
}

// restorePresentState ends the wait for a restore.
func restorePresentState(t *testing.T, n *Node) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "present")
	n.RequireTool(t, "snapshot", "save", file)
	n.RequireTool(t, "snapshot", "restore", file, "--yes")
}

// Java before 2.5 uses its cached list only while it counts as subscribed. Later versions need the refusal to use it.
func TestLostData_OldJavaIsSubscribedWithoutAList(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		for anonymous, afterRestore := range map[string]string{"auto": "ConnectResetRequest", "write": "NotifySubscriberRequest"} {
			n := StartNode(t, neverHadUsers(t), WithArgs("--await-restore", "--anonymous", anonymous))
			s := NewService(t)
			java := func(version string) *Conn {
				return Connect(t, n.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Java-Client:" + version}))
			}
			java("v2.5.0").Call(t, "SubscribeServiceRequest", s.Fields().With(Fields{"subscribe": true})).Refused(t, 300)
			old := java("v2.4.3")
			require.Empty(t, old.Subscribe(t, s, "").Name, "the SDK would store the list")
			old.Quiet(t, 3*time.Second)

			restorePresentState(t, n)
			Register(t, n, s.At("127.0.0.1", 80))
			require.Equal(t, afterRestore, old.NextExceptDetection(t, 3*time.Second).Type)
		}
	})
}

func TestLostData_NoEmptyListBeforeTheSlowestSDKHasRegistered(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t, neverHadUsers(t), WithArgs("--await-restore"))
		s := NewService(t)
		restorePresentState(t, n)
		<-time.After(40 * time.Second)
		require.Equal(t, http.StatusServiceUnavailable, n.Do(t, http.MethodGet, V1Instance+"/list", s.Params()).Status)
		<-time.After(6 * time.Second)
		RequireHosts(t, n, s)
	})
}

func TestLostData_ADrainAwaitsTheSubscribersThatWereRefused(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t, neverHadUsers(t), WithArgs("--await-restore", "--anonymous", "auto"))
		s := NewService(t)
		python := Connect(t, n.GRPCAddr(), WithSetup(Fields{"clientVersion": "Nacos-Python-Client:v3.2.0"}))
		python.Call(t, "SubscribeServiceRequest", s.Fields().With(Fields{"subscribe": true})).Refused(t, 300)
		<-time.After(time.Minute)
		restorePresentState(t, n)
		Connect(t, n.GRPCAddr()).Batch(t, s, Instance("127.0.0.1", 80), Instance("127.0.0.2", 80)).OK(t)

		out, _, code := n.Tool(t, "instance", "drain", "127.0.0.1", "--wait", "30s")
		require.Equal(t, 1, code, out)
		require.Contains(t, out, "Python")
		python.Subscribe(t, s, "")
		n.RequireTool(t, "instance", "drain", "127.0.0.1", "--wait", "5s")
	})
}
