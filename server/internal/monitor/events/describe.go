package events

import (
	"cmp"
	"encoding/json"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/problem/message"
	"rollcall/naming"
)

// About returns an event of a service.
func About(kind api.EventKind, k naming.ServiceKey) api.Event {
	return api.Event{Kind: kind, Namespace: k.Namespace, Group: k.Group, Service: k.Name}
}

// describe returns the event of a change; nil: it makes none.
func (l *Log) describe(it *item) *api.Event {
	c := &it.change
	e := About("", c.Service)
	e.Actor, e.LastHeartbeat, e.Late = c.Actor, it.heartbeat.UTC(), c.Source != consistency.SourceLive
	if c.Cause != consistency.CauseNone {
		e.Cause = c.Cause.String()
	}
	switch c.Collection {
	case "":
		e.Cluster, e.Address = c.Instance.Cluster, c.Instance.Address()
		l.describeInstance(&e, c)
	case consistency.CollectionOverrides:
		if nameInstance(&e, c.Name) {
			describeOverride(&e, c, it.published)
		}
	case consistency.CollectionVerdicts:
		if nameInstance(&e, c.Name) {
			describeVerdict(&e, c)
		}
	case consistency.CollectionSettings:
		describeSettings(&e, c, it.populated)
	case consistency.CollectionClusters:
		e.Kind, e.Cluster, e.Text = api.EventServiceChanged, c.Name, "settings of cluster "+c.Name
		e.Old, e.New = difference(clusterFields(c.Old, it.kind), clusterFields(c.New, it.kind))
		if e.Old == e.New && c.Cause == consistency.CauseNone && c.Source == consistency.SourceLive {
			return nil // a node has encrypted the same credentials with another key
		}
	}
	if e.Kind == "" {
		return nil
	}
	if c.Source == consistency.SourceSnapshot {
		e.Cause, e.Text = "snapshot", "a restored backup or the leader's snapshot differs"
	}
	e.ID = idOf(c.Service.Namespace, c.Service.Group, c.Service.Name, c.Publisher, e.Cluster, e.Address, c.Collection, c.Version.Time, c.Version.Node, uint8(c.Version.Step))
	if e.Kind == api.EventHealthy && c.Version.Step == consistency.StepMarked { // the end of a mark has the version of the mark
		e.ID = idOf(e.ID, e.Kind)
	}
	return &e
}

// nameInstance sets the instance of an event from the name of a record.
func nameInstance(e *api.Event, name string) bool {
	k, err := naming.ParseInstanceKey(name)
	e.Cluster, e.Address = k.Cluster, k.Address()
	return err == nil
}

// published returns the instance that an override is named after; nil: it is not registered.
func (l *Log) published(svc naming.ServiceKey, name string) *naming.Registration {
	k, _ := naming.ParseInstanceKey(name) // no instance has the zero key
	for _, d := range l.stores.AtAddress(svc, k.IP, k.Port) {
		if d.Key.Instance == k {
			return d.Instance
		}
	}
	return nil
}

func (l *Log) describeInstance(e *api.Event, c *consistency.Change) {
	switch {
	case c.Before == nil || c.After != nil && c.After.Equal(c.Before): // a new process can register the same values
		e.Kind = api.EventRegistered
		if c.After.Starting {
			say(e, message.New("event.starting"))
		}
	case c.After == nil:
		l.describeRemoval(e, c)
	case c.Before.Starting != c.After.Starting:
		describeStart(e, c)
	case c.Before.Healthy != c.After.Healthy && c.Cause != consistency.CauseRegistered:
		e.Kind = healthKind(c.After.Healthy)
		if c.Cause == consistency.CauseHeartbeatExpired {
			say(e, noHeartbeat(l.heartbeats.Effective(c.Service, c.Before).BeatTimeout()))
		}
		if c.After.Unreachable {
			e.Text = cmp.Or(e.Text, "its node "+c.Version.Node+" is lost") + ", and " + c.Actor + " could reach it before and no longer can"
			e.TextMessage = "" // it would have only the first clause
		}
	default:
		e.Kind = api.EventChanged
		e.Old, e.New = difference(instanceFields(c.Before), instanceFields(c.After))
	}
}

// describeStart describes the beginning or the end of a start at an address that was listed before.
func describeStart(e *api.Event, c *consistency.Change) {
	switch {
	case c.After.Starting:
		e.Kind = api.EventRegistered
		say(e, message.New("event.starting"))
	case c.Cause == consistency.CauseChecksOff:
		e.Kind = api.EventHealthy
		say(e, message.New("event.started-unchecked"))
	default:
		e.Kind = api.EventHealthy
		say(e, message.New("event.started"))
	}
}

func noHeartbeat(timeout time.Duration) *api.Message {
	return message.New("health.no-heartbeat", "duration", max(timeout, naming.MinBeatTime))
}

func (l *Log) describeRemoval(e *api.Event, c *consistency.Change) {
	switch c.Cause {
	case consistency.CauseHeartbeatExpired:
		e.Kind = api.EventExpired
		say(e, noHeartbeat(l.heartbeats.Effective(c.Service, c.Before).DeleteTimeout()))
	case consistency.CauseConnectionClosed:
		e.Kind, e.Text = api.EventConnectionLost, "connection "+c.Publisher+" ended, and its client did not return"
	case consistency.CauseNodeLost:
		e.Kind, e.Text = api.EventOrphanRemoved, "its client did not return after node "+c.Version.Node+" stopped"
	case consistency.CauseReplaced:
		e.Kind, e.Text = api.EventReplaced, "its client registered other instances in its place"
	default:
		e.Kind = api.EventDeregistered
	}
}

func healthKind(healthy bool) api.EventKind {
	if healthy {
		return api.EventHealthy
	}
	return api.EventUnhealthy
}

// describeOverride compares the instance as clients see it before and after. published may be nil.
func describeOverride(e *api.Event, c *consistency.Change, published *naming.Registration) {
	var before, after naming.Override
	_, _ = json.Unmarshal(c.Old, &before), json.Unmarshal(c.New, &after) // views ignore an unreadable override too
	e.Old, e.New = difference(overriddenFields(published, &before), overriddenFields(published, &after))
	switch was, is := before.Drain(), after.Drain(); {
	case is != nil && (was == nil || !was.Since.Equal(is.Since) || !was.Until.Equal(is.Until) || was.Reason != is.Reason):
		e.Kind, e.Text = api.EventDrained, is.Reason
		if !is.Until.IsZero() {
			say(e, message.New("event.drained-until", "until", is.Until.UTC().Format(time.RFC3339), "reason", is.Reason))
		}
	case is == nil && was != nil && (published != nil || c.Cause != consistency.CauseOperator): // not by a deregistration
		e.Kind = api.EventUndrained
	case before.HasValues() && !after.HasValues():
		e.Kind = api.EventOverrideEnded
	case e.Old != e.New:
		e.Kind, e.Text = api.EventChanged, "override"
	}
}

func describeVerdict(e *api.Event, c *consistency.Change) {
	before, after := consistency.ReadVerdict(c.Old), consistency.ReadVerdict(c.New)
	first := c.Old == nil && len(c.New) > 0                     // it differs from the registered health, or an operator has set it
	if after.Process != "" && after.Process != before.Process { // the first result for an ephemeral instance
		before, first = &naming.Verdict{Healthy: true}, false
	}
	if c.Cause == consistency.CauseInstanceGone || before.Healthy == after.Healthy && !first {
		return
	}
	e.Kind, e.Text = healthKind(after.Healthy), after.Reason
	if after.Nodes != "" {
		e.Text = cmp.Or(after.Reason, "passed") + " (seen by " + after.Nodes + ")"
	}
}

func describeSettings(e *api.Event, c *consistency.Change, populated bool) {
	before := settingsFields(c.Old)
	after := settingsFields(c.New)
	if populated { // its instances decide the kind
		delete(before, "kind")
		delete(after, "kind")
	}
	e.Old, e.New = difference(before, after)
	switch {
	case c.Old == nil && populated && e.New == "": // a check or an override needs the record, and has its own event
	case c.Old == nil:
		e.Kind = api.EventServiceCreated
	case c.New == nil:
		e.Kind = api.EventServiceRemoved
	case e.Old != e.New:
		e.Kind = api.EventServiceChanged
	}
}
