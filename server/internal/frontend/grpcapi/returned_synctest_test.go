package grpcapi

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"

	"rollcall/internal/wire"
)

func TestReturned_JavaSDKKeepsTheInstancesOfAConnectionThatItReplaces(t *testing.T) {
	const java = "grpc-java-netty/1.64.2"
	single := [2]string{wire.TypeInstance, named("a") + registerA}
	batch := [2]string{wire.TypeBatchInstance, named("a") + `,"type":"batchRegisterInstance","instances":[{"ip":"10.0.0.1","port":80}]}`}
	for name, x := range map[string]struct {
		library        string
		request        [2]string
		returns, stays bool
		lasts          time.Duration
	}{
		"returning client":    {library: java, request: single, returns: true, lasts: replacementTime - ms, stays: true},
		"returning batch":     {library: java, request: batch, returns: true, stays: true},
		"lasting connection":  {library: java, request: single, returns: true, lasts: replacementTime},
		"new application":     {library: java, request: single},
		"SDK of another kind": {library: "grpc-node-js/1.12.0", request: single, returns: true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *node) {
				register := func() *client {
					c := n.dial(t, grpc.WithUserAgent(x.library))
					c.call(t, wire.TypeServerCheck, "{}")
					c.open(t)
					c.say(t, wire.TypeConnectionSetup, namingSetup)
					for range 2 { // a client does not return to its own registration
						require.Contains(t, c.call(t, x.request[0], x.request[1]), `"success":true`)
					}
					return c
				}
				if x.returns {
					require.NoError(t, register().Close())
					pass(0)
				}
				c := register()
				pass(x.lasts)
				require.NoError(t, c.Close())
				pass(0)
				pass(moveGrace - ms)
				require.Equal(t, x.stays, len(n.hosts(service("a"))) == 1)
				pass(time.Second)
				require.Empty(t, n.hosts(service("a")))
			}, neverIdle)
		})
	}
}
