package fleet

import (
	"slices"
	"time"
)

// fullCheck is the longest time between two requests in which an SDK lists all its listeners.
const fullCheck = 310 * time.Second

// fault is a fault of an SDK that no server can prevent. It relaxes one bound of invariant 2, and is allowed only if
// TestNacos shows it too.
type fault struct {
	sdk   string
	lists bool // it delays lists, not configurations
	after []condition
	bound time.Duration
	cause string // with its place in the SDK's source
	nacos string // the result of TestNacos with Nacos 2.5.1
}

func knownFaults() []fault {
	return []fault{{
		sdk: "go-v2-2.2.7", after: []condition{crashed, paused, allDown}, bound: fullCheck,
		cause: "On a new connection it listens again only at its full check every five minutes " +
			"(`executeConfigListen` in config_client.go)",
		nacos: "296 s after a kill, 292 s after a pause, 274 s after an outage",
	}, {
		sdk: "java-1.4.7", after: []condition{paused}, bound: untilRepair,
		cause: "A long poll that times out has used the time for all servers, and the next one begins at the same server " +
			"(`ServerHttpAgent.httpPost`)",
		nacos: "no change arrived during a pause of 50 s",
	}}
}

func (f fault) concerns(sdk, key string) bool { return f.sdk == sdk && f.lists == (key == listKey) }

// excused returns the bound of a known fault, or zero.
func excused(sdk, key string, after condition) time.Duration {
	for _, f := range knownFaults() {
		if f.concerns(sdk, key) && slices.Contains(f.after, after) {
			return f.bound
		}
	}
	return 0
}

// suffersFromPreviousRelease reports whether a node of release 0.5.0 can delay a listener until the SDK's full check.
// It does not repeat notices, and moves clients while they read.
func (s sdk) suffersFromPreviousRelease(key string) bool {
	return key != listKey && !s.http && s.client != "rollcall"
}
