package events

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/printable"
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
	setMessage(&e, cmp.Or(f.Client.Agent, "unknown"))
	l.Record(e)
}

// CheckNoticed is a listener of the health checks.
func (l *Log) CheckNoticed(n checks.Notice) {
	e := About(api.EventKind("check-"+n.State), n.Service)
	if !slices.Contains(api.EventKinds(), e.Kind) {
		return
	}
	e.Cluster = n.Cluster
	e.Address = n.Address()
	e.Actor = l.node
	setMessage(&e, n.Result)
	l.Record(e)
}

// ClientSilent records that this node has closed the connection of some instances, because their client had not
// answered for some time. Their removal has the same cause as after a crash.
func (l *Log) ClientSilent(svc naming.ServiceKey, instances []*naming.Registration, silence time.Duration) {
	for _, i := range instances {
		e := About(api.EventUnresponsive, svc)
		e.Cluster = i.Cluster
		e.Address = i.Key().Address()
		e.Actor = l.node
		say(&e, message.New("event.unresponsive", "duration", silence.Round(time.Second)))
		l.Record(e)
	}
}

// setMessage gives the event of a push or a check its message, and the text of that message. It shortens the value,
// not the text, so that the two agree within [maxText].
func setMessage(e *api.Event, value string) {
	value = strings.ToValidUTF8(value, "?")
	wording := len(message.Text(messageOf(e.Kind, value))) - len(value)
	say(e, messageOf(e.Kind, printable.Clip(value, maxText-wording)))
}

// say gives an event a message, and the text of that message.
func say(e *api.Event, m *api.Message) {
	e.Text = message.Text(m)
	e.TextMessage = m.Encode()
}

// messageOf returns the message of a kind, or nil if it has none. value is the agent of a subscriber, or the result of
// a check.
func messageOf(kind api.EventKind, value string) *api.Message {
	switch kind {
	case api.EventPushFailed:
		return message.New("event.push-failed", "agent", value)
	case api.EventPushDenied:
		return message.New("event.push-denied", "agent", value)
	case api.EventSubscriberDropped:
		return message.New("event.subscriber-dropped", "agent", value)
	case api.EventCheckStarting:
		return message.New("event.check-starting", "detail", value)
	case api.EventCheckDisputed:
		return message.New("event.check-disputed", "detail", value)
	case api.EventCheckUnreachable:
		return message.New("event.check-unreachable", "detail", value)
	case api.EventCheckMisconfigured:
		return message.New("event.check-misconfigured", "detail", value)
	case api.EventCheckFlapping:
		return message.New("event.check-flapping", "detail", value)
	default:
		return nil
	}
}

// NodeStarted records the start of a node. boot identifies its run.
func (l *Log) NodeStarted(node string, boot uint64) {
	l.Record(api.Event{ID: idOf("started", node, boot), Kind: api.EventNodeJoined, Actor: node, Text: "node " + node + " started"})
}
