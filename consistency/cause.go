package consistency

import "fmt"

// Cause says why an instance or a record changed. Logs, metrics and events use its text. Nodes
// store and exchange the numbers, so a new cause is appended.
type Cause uint8

// The causes.
const (
	CauseNone                Cause = iota // not known; in a publication: a registration
	CauseClient                           // the client deregistered it
	CauseOperator                         // an operator asked for the change
	CauseHeartbeat                        // the client sends heartbeats again
	CauseHeartbeatExpired                 // the client sent no heartbeat for too long
	CauseConnectionClosed                 // the client's connection ended and the client did not return in time
	CauseRegisteredElsewhere              // the client registered it again over another connection
	CauseNodeLost                         // its node is gone, and the client did not register elsewhere in time

	// Older versions take the following causes for conclusions, so no ephemeral write may have a
	// requested one. The table derives the first two from CauseNone.

	CauseRegistered      // the client registered it
	CauseReplaced        // the client registered other instances in its place
	CauseCheckFailed     // a health check failed
	CauseCheckPassed     // a health check passed
	CauseChecksOff       // the health checks of its cluster were turned off
	CauseInstanceGone    // the instance of a verdict is no longer registered
	CauseOverrideExpired // the instance of an override did not return in time
	CauseServiceExpired  // the service had no instances for too long
	CauseProcessStarted  // the process of a drained instance has started again
	CauseEndReached      // the end time of a drain or an override has come
	CauseReturned        // a drained instance is back after an absence, as the same process or a new one
)

// String returns the text for logs, metrics and events.
func (c Cause) String() string {
	texts := [...]string{
		CauseNone:                "none",
		CauseClient:              "client request",
		CauseOperator:            "operator request",
		CauseHeartbeat:           "heartbeat received",
		CauseHeartbeatExpired:    "heartbeat expired",
		CauseConnectionClosed:    "connection closed",
		CauseRegisteredElsewhere: "registered elsewhere",
		CauseNodeLost:            "node lost",
		CauseRegistered:          "registered",
		CauseReplaced:            "replaced",
		CauseCheckFailed:         "health check failed",
		CauseCheckPassed:         "health check passed",
		CauseChecksOff:           "health checks turned off",
		CauseInstanceGone:        "instance gone",
		CauseOverrideExpired:     "override expired",
		CauseServiceExpired:      "service expired",
		CauseProcessStarted:      "process started again",
		CauseEndReached:          "end time reached",
		CauseReturned:            "returned after an absence",
	}
	if int(c) < len(texts) {
		return texts[c]
	}
	return fmt.Sprintf("cause %d", uint8(c))
}

// Requested returns whether a client or an operator asked for the change. Otherwise a node
// concluded it: then a request wins, even if it was made earlier and arrives later. A store
// of ephemeral data may delay such a removal until it knows the changes of other nodes.
func (c Cause) Requested() bool {
	return c <= CauseHeartbeat || c == CauseRegistered || c == CauseReplaced
}
