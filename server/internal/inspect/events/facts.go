package events

import (
	"cmp"
	"slices"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/checks"
)

// PushFailed is a listener of the push engine.
func (l *Log) PushFailed(f push.Failure) {
	e := About(api.EventPushFailed, f.Service)
	e.Address, e.Actor = naming.Address(f.Client.IP, f.Client.Port), f.Client.ID
	e.Text = "the subscriber refused a push or did not acknowledge it"
	switch {
	case f.Dropped:
		e.Kind, e.Text = api.EventSubscriberDropped, "the UDP subscriber stopped querying"
	case f.Denied:
		e.Kind, e.Text = api.EventPushDenied, "the subscriber may not read the service, so the node sends it no list"
	}
	e.Text += "; its agent is " + cmp.Or(f.Client.Agent, "unknown")
	l.Record(e)
}

// CheckNoticed is a listener of the health checks.
func (l *Log) CheckNoticed(n checks.Notice) {
	e := About(api.EventKind("check-"+n.State), n.Service)
	if !slices.Contains(api.EventKinds(), e.Kind) {
		return
	}
	e.Cluster, e.Address, e.Actor, e.Text = n.Cluster, n.Address(), l.node, n.Why
	if n.Result != "" {
		e.Text += ": " + n.Result
	}
	l.Record(e)
}

// NodeStarted records the start of a node. boot identifies its run.
func (l *Log) NodeStarted(node string, boot uint64) {
	l.Record(api.Event{ID: idOf("started", node, boot), Kind: api.EventNodeJoined, Actor: node, Text: "node " + node + " started"})
}
