package api

import "time"

// Activity is the answer to GET /rollcall/v1/activity: the last 15 minutes of the node that answers.
type Activity struct {
	Node    string           `json:"node"`
	Samples []ActivitySample `json:"samples"` // the oldest first
}

// ActivitySample describes the time since the sample before it.
type ActivitySample struct {
	Time             time.Time `json:"time"`
	ChangesPerSecond float64   `json:"changesPerSecond"` // of instances and their settings, in the whole cluster
	Pushes           uint64    `json:"pushes"`
	// PushP99Ms is a time within which 99 % of the pushes were sent after their change. It is a bound of the
	// histogram rollcall_push_delay_seconds, at most its last; 0: there were none.
	PushP99Ms float64 `json:"pushP99Ms"`
}
