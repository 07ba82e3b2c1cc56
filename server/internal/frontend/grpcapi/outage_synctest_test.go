package grpcapi

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"rollcall/internal/wire"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/cluster/stagger"
)

// afterOutages runs a test for each way in which a client can find a node. doubtful is set if the SDK may still
// replace its connection.
func afterOutages(t *testing.T, run func(t *testing.T, n *node, sdk string, doubtful bool)) {
	t.Helper()
	for name, x := range map[string]struct {
		sdk              string
		restarted        bool
		unready, elapsed time.Duration
		doubtful         bool
	}{
		"restart":            {sdk: pythonSDK, restarted: true, elapsed: 10 * time.Second, doubtful: true},
		"long without ready": {sdk: pythonSDK, unready: time.Hour, doubtful: true},
		"long after restart": {sdk: pythonSDK, restarted: true, elapsed: 15 * time.Second},
		"first start":        {sdk: pythonSDK},
		"other SDK":          {sdk: javaSDK, restarted: true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *node) {
				if x.unready > 0 {
					n.persistent.Fail(errors.New("loading"))
					pass(x.unready)
					n.dial(t).call(t, wire.TypeServerCheck, "{}")
					n.persistent.Fail(nil)
				}
				pass(x.elapsed)
				run(t, n, x.sdk, x.doubtful)
			}, neverIdle, func(c *Config) {
				justElected := func() (string, time.Time) { return "n1", time.Now() }
				c.Restarted, c.Stagger = x.restarted, stagger.New(fanout.New("n1", nil), justElected)
			})
		})
	}
}

func TestOutage_PythonSDKDoesNotCompleteTwoConnectionsTogether(t *testing.T) {
	afterOutages(t, func(t *testing.T, n *node, sdk string, doubtful bool) {
		library := map[string]string{pythonSDK: "grpc-python-asyncio/1.66.1", javaSDK: "grpc-java-netty/1.64.2"}[sdk]
		waits := func(reportedIP string) bool {
			start, answer := time.Now(), new(wire.Payload)
			check := &wire.Payload{Type: wire.TypeServerCheck, ClientIP: reportedIP, Body: [][]byte{[]byte("{}")}}
			require.NoError(t, n.dial(t, grpc.WithUserAgent(library)).Invoke(t.Context(), "/Request/request", check, answer))
			require.Equal(t, wire.TypeServerCheckAnswer, answer.Type)
			return time.Since(start) > 0
		}
		require.False(t, waits("127.0.0.2"))
		require.False(t, waits("127.0.0.3"), "another host behind the same proxy")
		require.Equal(t, doubtful, waits("127.0.0.2"))
	})
}

func TestOutage_PythonSDKKeepsTheInstancesOfAConnectionThatItReplaces(t *testing.T) {
	afterOutages(t, func(t *testing.T, n *node, sdk string, doubtful bool) {
		c := n.joinWith(t, sdk, "naming")
		c.call(t, wire.TypeInstance, named("a")+registerA)
		require.NoError(t, c.Close())
		pass(0)
		pass(moveGrace - ms)
		require.Equal(t, doubtful, len(n.hosts(service("a"))) == 1)
		pass(time.Second)
		require.Empty(t, n.hosts(service("a")))
	})
}

func TestOutage_PythonSDKLearnsOfChangesWhenItsConnectionHasLasted(t *testing.T) {
	afterOutages(t, func(t *testing.T, n *node, sdk string, doubtful bool) {
		n.publishConfig(t, "before")
		c := n.joinWith(t, sdk, "config")
		response := c.call(t, wire.TypeConfigListen, listenTo("before", "after"))
		n.publishConfig(t, "after")
		if !doubtful {
			require.Contains(t, response, `"before"`)
			require.Contains(t, c.configNotices(), `"after"`)
			return
		}
		require.Contains(t, response, `"success":true`)
		require.NotContains(t, response, `"before"`)
		pass(replacementTime - ms)
		require.Empty(t, c.messages())
		notices := c.configNotices()
		response = c.call(t, wire.TypeConfigListen, listenTo("before", "after"))
		for _, id := range []string{`"before"`, `"after"`} {
			require.Contains(t, notices, id)
			require.Contains(t, response, id)
		}
	})
}

// The SDK sends a new listener only with its next request, which a postponed notice would have caused.
func TestOutage_PythonSDKCountsAsRestoredOnlyWhenItLearnsOfChanges(t *testing.T) {
	afterOutages(t, func(t *testing.T, n *node, sdk string, doubtful bool) {
		c := n.joinWith(t, sdk, "config")
		restored := func() bool {
			c.call(t, wire.TypeConfigListen, listenTo("a"))
			return !slices.Collect(n.Sessions())[0].Restored.IsZero()
		}
		require.Equal(t, !doubtful, restored())
		pass(replacementTime + ms)
		require.True(t, restored())
	})
}
