package api

import "time"

// EventKind is the type of an event. The texts are stable, and later versions add kinds.
type EventKind string

// Events of an instance.
const (
	EventRegistered     EventKind = "registered"
	EventReplaced       EventKind = "replaced"        // its client registered other instances in its place
	EventDeregistered   EventKind = "deregistered"    // by its client or an operator
	EventExpired        EventKind = "expired"         // its heartbeats stopped
	EventConnectionLost EventKind = "connection-lost" // its gRPC connection ended
	EventOrphanRemoved  EventKind = "orphan-removed"  // its node stopped, and its client did not return
	EventUnresponsive   EventKind = "unresponsive"    // its node closed the gRPC connection of its silent client
	EventHealthy        EventKind = "healthy"
	EventUnhealthy      EventKind = "unhealthy"
	EventDrained        EventKind = "drained"
	EventUndrained      EventKind = "undrained"
	EventChanged        EventKind = "changed" // by its client, or by an override
	EventOverrideEnded  EventKind = "override-ended"

	EventCheckStarting      EventKind = "check-starting"
	EventCheckDisputed      EventKind = "check-disputed"
	EventCheckUnreachable   EventKind = "check-unreachable"
	EventCheckMisconfigured EventKind = "check-misconfigured"
	EventCheckFlapping      EventKind = "check-flapping"
)

// Events of a service. The address of a push event is that of the subscriber.
const (
	EventServiceCreated    EventKind = "service-created"
	EventServiceChanged    EventKind = "service-changed"
	EventServiceRemoved    EventKind = "service-removed"
	EventProtected         EventKind = "protected"
	EventUnprotected       EventKind = "unprotected"
	EventPushFailed        EventKind = "push-failed"
	EventPushDenied        EventKind = "push-denied"
	EventSubscriberDropped EventKind = "subscriber-dropped"
)

// Events of a configuration. They have a data id instead of a service.
const (
	EventConfigCreated  EventKind = "config-created"
	EventConfigChanged  EventKind = "config-changed"
	EventConfigRestored EventKind = "config-restored"
	EventConfigRemoved  EventKind = "config-removed" // with its gray releases
	EventGrayPublished  EventKind = "gray-published"
	EventGrayStopped    EventKind = "gray-stopped"
	EventGrayPromoted   EventKind = "gray-promoted"
)

// Events of a node. They have no service.
const (
	EventNodeJoined EventKind = "node-joined"
	EventNodeLost   EventKind = "node-lost"
	EventNodeLeft   EventKind = "node-left"
	// EventSkipped counts the changes that came too fast for a node to record each of them.
	EventSkipped EventKind = "skipped"
)

// EventKinds returns the kinds of this version.
func EventKinds() []EventKind {
	return []EventKind{
		EventRegistered, EventReplaced, EventDeregistered, EventExpired, EventConnectionLost, EventOrphanRemoved,
		EventUnresponsive, EventHealthy, EventUnhealthy, EventDrained, EventUndrained, EventChanged, EventOverrideEnded,
		EventCheckStarting, EventCheckDisputed, EventCheckUnreachable, EventCheckMisconfigured, EventCheckFlapping,
		EventServiceCreated, EventServiceChanged, EventServiceRemoved, EventProtected, EventUnprotected,
		EventPushFailed, EventPushDenied, EventSubscriberDropped, EventNodeJoined, EventNodeLost, EventNodeLeft, EventSkipped,
		EventConfigCreated, EventConfigChanged, EventConfigRestored, EventConfigRemoved, EventGrayPublished, EventGrayStopped, EventGrayPromoted,
	}
}

// Removal reports whether an event of this kind has removed its instance.
func (k EventKind) Removal() bool {
	return k == EventReplaced || k == EventDeregistered || k == EventExpired || k == EventConnectionLost || k == EventOrphanRemoved
}

// Event is something that has happened to an instance, a service, a configuration or a node.
type Event struct {
	// ID is the same on all nodes that have recorded the event.
	ID   string    `json:"id"`
	Time time.Time `json:"time"`
	Node string    `json:"node"` // that recorded it; of several nodes, the first
	Kind EventKind `json:"kind"`

	Namespace string `json:"namespace,omitempty"`
	Group     string `json:"group,omitempty"`
	Service   string `json:"service,omitempty"`
	Cluster   string `json:"cluster,omitempty"`
	Address   string `json:"address,omitempty"` // ip:port; an IPv6 address has no brackets

	// DataID names a configuration. The fields below describe its new version, and Text is the author's note.
	DataID  string `json:"dataId,omitempty"`
	Version int64  `json:"version,omitempty"`
	Origin  int64  `json:"origin,omitempty"`  // the version that was restored or promoted
	Release string `json:"release,omitempty"` // the gray release that was published or stopped
	Broken  bool   `json:"broken,omitempty"`  // the content has a syntax error

	// Cause is a stable text, such as "heartbeat expired" or "operator request". Empty: not known.
	Cause string `json:"cause,omitempty"`
	// Actor is the client's id, "user@address" of another request, or the node that drew the conclusion.
	Actor string `json:"actor,omitempty"`
	// App is the application of an actor that is a gRPC connection, as long as its node remembers it. The stream lacks it.
	App  string `json:"app,omitempty"`
	Text string `json:"text,omitempty"` // for people; at most 200 bytes, like Old and New
	// TextMessage is Text for programs, in the events of pushes, checks, missed heartbeats and timed drains.
	TextMessage EncodedMessage `json:"textMessage,omitempty"`
	// Old and New have the fields that changed, such as "weight=1" and "weight=5".
	Old string `json:"old,omitempty"`
	New string `json:"new,omitempty"`
	// LastHeartbeat is set if heartbeats stopped, and the node that received them has answered.
	LastHeartbeat time.Time `json:"lastHeartbeat,omitzero"`

	// Count is the number of equal events that this one stands for; the first was at First.
	Count int       `json:"count"`
	First time.Time `json:"first,omitzero"` // set if Count is more than 1
	// Late says that the node learned of the change afterwards, when it caught up. It happened before Time.
	Late bool `json:"late,omitempty"`
}

// AllConfigs as the data id of an [EventQuery] selects the events of all configurations, and no others.
const AllConfigs = "*"

// EventQuery selects events. An empty field selects all, except that a service or a configuration is
// looked up in the default namespace and group.
type EventQuery struct {
	ServiceName
	Page
	Address string    `query:"address"` // ip or ip:port
	Kind    string    `query:"kind"`    // one or more, with commas
	Actor   string    `query:"actor"`   // an actor, or the user or the address of "user@address"
	Since   time.Time `query:"since"`
	Until   time.Time `query:"until"`
	DataID  string    `query:"dataId"` // of a configuration, or [AllConfigs]; not with a service
	Text    string    `query:"q"`      // words that are all part of the service's name or the data id, in any letter case
}

// Events is a page of events, newest first. With several nodes, Total is the count of the node that
// has the most.
type Events struct {
	List[Event]
	// Since is the start of the stored period.
	Since time.Time `json:"since,omitzero"`
}
