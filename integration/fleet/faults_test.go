package fleet

import (
	"slices"
	"time"
)

// fullCheck is the longest time between two requests in which an SDK lists all its listeners.
const fullCheck = 310 * time.Second

// fault is a fault of an SDK that no server can prevent. It relaxes one bound, never that of invariant 3, and is
// allowed only if Nacos shows it too: in TestNacos, or as a cluster if the fault depends on what each node knows.
type fault struct {
	sdk    string
	effect effect
	after  []condition
	bound  time.Duration
	cause  string // with its place in the SDK's source
	nacos  string // the result with Nacos 2.5.1
}

type effect int

const (
	delaysConfigs effect = iota
	delaysList
	expires       // its provider leaves the lists
	storesOldList // it keeps a list that a newer one has overtaken, until its next push or query
)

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
		nacos: "137 s during a pause",
	}, {
		sdk: "java-1.4.7", effect: delaysList, after: []condition{paused}, bound: seconds(65),
		cause: "Only the nodes that it has queried lately push to it. Its next query follows after 10 s, " +
			"goes to a random server, and waits for 50 s (`HostReactor.UpdateTask`, `NamingProxy.reqApi`)",
		nacos: "59 s in a cluster of three nodes",
	}, {
		sdk: "java-1.4.7", effect: expires, after: []condition{paused}, bound: untilRepair,
		cause: "It sends each heartbeat to a random server, and waits for 50 s (`NamingProxy.reqApi`)",
		nacos: "missing for up to 87 s at a time during a pause",
	}, {
		sdk: "python-0.1.17", after: []condition{paused}, bound: seconds(130),
		cause: "Its threads share one position in the list of servers, so a long poll can wait for the same server again " +
			"(`_do_sync_req` in client.py)",
		nacos: "119 s",
	}, {
		sdk: "go-v1-1.0.8", after: []condition{paused}, bound: seconds(130),
		cause: "Each poll and each read begins at a random server (`ReqConfigApi` in nacos_server.go)",
		nacos: "58 s",
	}, {
		sdk: "node-2.6.3", effect: storesOldList, bound: seconds(15),
		cause: "It stores responses and datagrams in the order in which it reads them, also an older one " +
			"(`processServiceJSON` in host_reactor.js)",
		nacos: "10 s after a slow answer",
	}, {
		sdk: "java-1.4.7", effect: storesOldList, bound: seconds(15),
		cause: "It logs that a list is out of date, and stores it (`HostReactor.processServiceJson`)",
		nacos: "10 s after a slow answer",
	}, {
		sdk: "go-v1-1.0.8", effect: storesOldList, bound: seconds(15),
		cause: "It stores each list without comparing its time (`ProcessServiceJson` in host_reator.go)",
		nacos: "up to 11 s after a slow answer",
	}}
}

func (f fault) concerns(sdk, key string) bool {
	return f.sdk == sdk && (f.effect == delaysConfigs) == (key != listKey)
}

// delays reports whether the fault concerns invariant 2.
func (f fault) delays() bool { return f.effect == delaysConfigs || f.effect == delaysList }

// excused returns the bound of a known fault, or zero.
func excused(sdk, key string, after condition) time.Duration {
	for _, f := range knownFaults() {
		if f.delays() && f.concerns(sdk, key) && slices.Contains(f.after, after) {
			return f.bound
		}
	}
	return 0
}

// mayExpire reports whether a known fault can take the provider of an SDK out of the lists.
func mayExpire(sdk string, after condition) bool {
	return slices.ContainsFunc(knownFaults(), func(f fault) bool {
		return f.effect == expires && f.sdk == sdk && slices.Contains(f.after, after)
	})
}

// overtakenFor returns how long a known fault lets an SDK keep an overtaken list, or zero.
func overtakenFor(sdk string) time.Duration {
	for _, f := range knownFaults() {
		if f.effect == storesOldList && f.sdk == sdk {
			return f.bound
		}
	}
	return 0
}
