package api

import "slices"

// StopCheck is the server's decision whether an instance, an address, a host or a node can be stopped without
// failing a call.
type StopCheck struct {
	SafeToStop bool       `json:"safeToStop"`
	Obstacles  []Obstacle `json:"obstacles,omitempty"` // what is still missing, the most important first
}

// Obstacle is a reason why something has not finished, or is not safe to stop.
type Obstacle struct {
	Code        string         `json:"code"` // that of TextMessage
	Text        string         `json:"text"`
	TextMessage EncodedMessage `json:"textMessage"`
	Fix         string         `json:"fix,omitempty"`      // the next step, if waiting does not help
	Lasting     bool           `json:"lasting,omitempty"`  // no wait includes it, because it needs an operator
	Accepted    bool           `json:"accepted,omitempty"` // a forced drain goes on in spite of it
}

// The codes of obstacles that programs act on.
const (
	ObstacleLastInstance = "stop.last-instance" // see [DrainResult].Last
	ObstacleThreshold    = "stop.threshold"     // likewise
	ObstacleCopies       = "stop.copies"        // see [DrainResult].Copies
	ObstacleInFlight     = "stop.in-flight"     // only the short pause for calls under way is left
	ObstaclePending      = "stop.pending"       // subscribers have not acknowledged
	ObstacleQuorum       = "stop.quorum"        // the other nodes cannot go on without the node
	ObstacleFailing      = "back.failing"       // a new process has not passed its check
	ObstacleWithdrawn    = "back.withdrawn"     // it was taken out of traffic while it was watched
)

// Allows reports whether all obstacles are accepted. That decides the exit code of a drain.
func (s StopCheck) Allows() bool {
	return !slices.ContainsFunc(s.Obstacles, func(o Obstacle) bool { return !o.Accepted })
}

// Waits reports whether there is an obstacle that a longer wait can end.
func (s StopCheck) Waits() bool {
	return slices.ContainsFunc(s.Obstacles, func(o Obstacle) bool { return !o.Accepted && !o.Lasting })
}

// Has reports whether there is an obstacle with a code.
func (s StopCheck) Has(code string) bool {
	return slices.ContainsFunc(s.Obstacles, func(o Obstacle) bool { return o.Code == code })
}
