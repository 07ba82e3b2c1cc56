package problem

import "rollcall/naming"

// Subject is what a condition is about. Each subject has its own row in `rollcall status`.
type Subject struct {
	Name string `json:"name,omitempty"` // such as a file or a provider
	Node string `json:"node,omitempty"` // a peer that has the fault; empty: the nodes that report it
	// Key is a service, a configuration or only a namespace. Readers without permission for it do not see the condition.
	Key    naming.ServiceKey `json:"key,omitzero"`
	Config bool              `json:"config,omitempty"` // Key is that of a configuration
	Other  naming.ServiceKey `json:"other,omitzero"`   // a second key that the text shows
	// Source separates faults that begin and end on their own but share a row, such as those of several clients.
	Source string `json:"-"`
}

// Self returns the subject of a fault that a process has at most once.
func Self() Subject { return Subject{} }

// Named returns a subject that every operator may see.
func Named(name string) Subject { return Subject{Name: name} }

// Peer returns the subject of a fault of another node.
func Peer(node string) Subject { return Subject{Node: node} }

// Service returns the subject of a service.
func Service(k naming.ServiceKey) Subject { return Subject{Key: k} }

// Config returns the subject of a configuration.
func Config(k naming.ServiceKey) Subject { return Subject{Key: k, Config: true} }

// Set reports the result of an attempt: an error begins or continues the condition, and nil ends it. Call it after
// every attempt. args are the attributes of the log line. A success takes no lock while the kind has no condition.
func (k *Kind) Set(r *Reporter, about Subject, err error, args ...any) {
	if err != nil {
		r.Table.raise(k, about, newReport(r.Logger, err, args, false))
	} else if k.Present(r) {
		r.Table.end(k, about)
	}
}

// Raise is [Kind.Set] for a fault that has no error, such as a doubtful setting.
func (k *Kind) Raise(r *Reporter, about Subject, args ...any) {
	r.Table.raise(k, about, newReport(r.Logger, nil, args, false))
}

// Seen reports a fault whose end cannot be observed. The condition ends 15 minutes after the last call, and is shown
// once the calls span the kind's delay. err may be nil.
func (k *Kind) Seen(r *Reporter, about Subject, err error, args ...any) {
	r.Table.raise(k, about, newReport(r.Logger, err, args, true))
}

// EndIf ends the conditions whose subjects are gone, so that no attempt will follow. gone runs without a lock.
func (k *Kind) EndIf(r *Reporter, gone func(Subject) bool) {
	if !k.Present(r) {
		return
	}
	for _, about := range r.Table.subjects(k) {
		if gone(about) {
			r.Table.end(k, about)
		}
	}
}

// Present reports whether the kind has any condition. A hot path uses it to avoid building a subject.
func (k *Kind) Present(r *Reporter) bool { return r.Table.shelves[k.index].size.Load() > 0 }

// Logger is a [Reporter], or the logger of a part that has no conditions.
type Logger interface {
	Warn(message string, args ...any)
	Error(message string, args ...any)
}

// Passing logs a warning about something that is over, and needs no repair. If it keeps happening, it raises
// [RepeatedWarning]. The message is a constant.
func Passing(log Logger, message string, args ...any) { log.Warn(message, args...) }

// PassingError is [Passing] at the level error.
func PassingError(log Logger, message string, args ...any) { log.Error(message, args...) }
