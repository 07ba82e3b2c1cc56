package lifecycle

import (
	"slices"
	"time"
)

// This file derives from the faults when a node must have received a request.

const (
	settleTime = 5 * time.Second         // without faults, until nodes are in sync
	spreadTime = 2 * time.Second         // until a request has reached the nodes that are in sync
	tellTime   = 500 * time.Millisecond  // until a node has sent a request to a peer that is in sync
	saveTime   = 1500 * time.Millisecond // until a node has a request in its file, which is about a second behind
)

// receipts has, for each node, the moment from which it must know a request, also after restarts.
type receipts [nodeCount]moment

// received returns the moment from which a node must know one of these requests.
func (j *judge) received(k kind, requests []*request, node int) moment {
	earliest := never
	for _, r := range requests {
		if !r.acknowledged {
			continue
		}
		if _, known := j.receipts[r]; !known {
			j.receipts[r] = j.trace(k, r)
		}
		earliest = min(earliest, j.receipts[r][node])
	}
	return earliest
}

// trace follows an acknowledged request from node to node. It reaches none if its node was killed before it could
// save it or tell a peer.
func (j *judge) trace(k kind, r *request) receipts {
	at := receipts{never, never, never}
	if !j.killed(r.node, r.done, saveTime) {
		at[r.node] = r.done
	}
	if k == persistent { // it is committed, but reaches a node only through a leader
		for node := range at {
			at[node] = min(at[node], j.quietFrom(r.done+spreadTime))
		}
		return at
	}
	for peer := range at {
		inSync := func(with int) bool { return j.inSyncFrom(with, peer, r.done+tellTime) == r.done+tellTime }
		third := nodeCount - r.node - peer // it may have served an HTTP request as the owner
		told := peer != r.node && inSync(r.node) && (k != overHTTP || inSync(third))
		if told && !j.killed(peer, r.done, spreadTime+saveTime) {
			at[peer] = r.done + spreadTime
		}
	}
	for range nodeCount - 1 {
		for from := range at {
			for to := range at {
				at[to] = min(at[to], j.savedFrom(from, to, at[from]))
			}
		}
	}
	return at
}

// savedFrom returns when a node has received, and will not lose, what a peer has known since a moment. A node asks for
// the changes of a third one only after it has missed them for some seconds.
func (j *judge) savedFrom(peer, node int, since moment) moment {
	for t := since + settleTime; t < never; t += saveTime {
		t = j.inSyncFrom(peer, node, t)
		if !j.killed(node, t, saveTime) {
			return t
		}
	}
	return never
}

func (j *judge) killed(node int, from moment, within time.Duration) bool {
	return slices.ContainsFunc(j.faults, func(f *fault) bool {
		// An answer can still be on its way when its node is killed.
		return f.kind == kill && f.nodes[0] == node && f.from > from-retryInterval && f.from <= from+within
	})
}

// inSyncFrom returns the first moment from t at which two nodes have been up and connected for settleTime.
func (j *judge) inSyncFrom(a, b int, t moment) moment {
	return j.settledFrom(t, func(f *fault) bool {
		first, second := slices.Contains(f.nodes, a), slices.Contains(f.nodes, b)
		if f.kind == partition {
			return first && second
		}
		return first || second
	})
}

// quietFrom returns the first moment from t at which there has been no fault for settleTime.
func (j *judge) quietFrom(t moment) moment {
	return j.settledFrom(t, func(*fault) bool { return true })
}

func (j *judge) settledFrom(t moment, matters func(*fault) bool) moment {
	for _, f := range j.faults { // in the order of their beginnings
		if f.from <= t && matters(f) {
			t = max(t, f.to+settleTime)
		}
	}
	return min(t, never)
}
