package events

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/service/checks"
)

// PushFailed is a listener of the push engine.
func (l *Log) PushFailed(f push.Failure) {
	e := About(api.EventPushFailed, f.Service)
	e.Address, e.Actor = naming.Address(f.Client.IP, f.Client.Port), f.Client.ID
	switch {
	case f.Dropped:
		e.Kind = api.EventSubscriberDropped
	case f.Denied:
		e.Kind = api.EventPushDenied
	}
	e.Text = message.Text(worded(e.Kind, cmp.Or(f.Client.Agent, "unknown"), ""))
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

// messageOf returns the text of an event as a message, or nil. Nodes store and exchange only the text.
func messageOf(e *api.Event) *api.Message {
	_, agent, _ := strings.Cut(e.Text, "; its agent is ")
	_, result, _ := strings.Cut(e.Text, ": ")
	return worded(e.Kind, agent, result)
}

// worded returns the message of a push event with its agent, or of a check event with its result; nil for other kinds.
func worded(kind api.EventKind, agent, result string) *api.Message {
	switch kind {
	case api.EventPushFailed:
		return message.New("event.push-failed", "agent", agent)
	case api.EventPushDenied:
		return message.New("event.push-denied", "agent", agent)
	case api.EventSubscriberDropped:
		return message.New("event.subscriber-dropped", "agent", agent)
	case api.EventCheckDisputed:
		return message.New("event.check-disputed", "detail", result)
	case api.EventCheckUnreachable:
		return message.New("event.check-unreachable", "detail", result)
	case api.EventCheckMisconfigured:
		return message.New("event.check-misconfigured", "detail", result)
	case api.EventCheckFlapping:
		return message.New("event.check-flapping", "detail", result)
	default:
		return nil
	}
}

// NodeStarted records the start of a node. boot identifies its run.
func (l *Log) NodeStarted(node string, boot uint64) {
	l.Record(api.Event{ID: idOf("started", node, boot), Kind: api.EventNodeJoined, Actor: node, Text: "node " + node + " started"})
}
