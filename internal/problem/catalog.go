package problem

import (
	"cmp"
	"log/slog"
	"slices"
	"time"
)

// Code describes a problem as users see it. Codes are added, never removed or renamed.
type Code struct {
	Name     string
	Severity string // failing, degraded, warning or notice
	// Cause and Fix are Markdown for docs/reference/problems.md. They cover all kinds of the code.
	Cause, Fix string
}

// Codes returns all codes, worst first. The caller must not modify them.
func Codes() []Code { return codes }

// Names returns the names of [Codes].
func Names() (out []string) {
	for _, c := range codes {
		out = append(out, c.Name)
	}
	return out
}

// Kind is a lasting fault that a part reports. Several kinds can share a code.
type Kind struct {
	Name   string // unique; processes of different releases exchange it, so it never changes
	Code   string
	Notice bool // it is only a notice, whatever the severity of the code
	// Requests is set if each report is one request. Such a condition is a notice until it repeats.
	Requests bool
	Delay    time.Duration // that the fault must last before it is shown and logged
	// Unless lists the problems that explain this one, if they concern the same node or no single node.
	Unless []string

	// Text and Fix are templates of package message. They can use the attributes of the call, and {detail} for its
	// error, {subject} for the name of its subject, {nodes} for the nodes that report it, and {count} for its sources.
	// The name of a service or configuration precedes the text.
	Text, Fix string
	// TextCode and FixCode are the codes of their messages; empty: condition.NAME and fix.condition.NAME.
	// Kinds that share a remedy share its code.
	TextCode, FixCode string

	Log   string     // the message of the log line
	Ended string     // of the line at its end; empty: "problem has ended"
	Level slog.Level // of Log; zero: warn

	index int // in kinds
}

var kinds []*Kind // the catalog, which is complete when the package is initialized

// define adds a kind to the catalog.
func define(k Kind) *Kind {
	k.index = len(kinds)
	k.TextCode, k.FixCode = cmp.Or(k.TextCode, "condition."+k.Name), cmp.Or(k.FixCode, "fix.condition."+k.Name)
	kinds = append(kinds, &k)
	return &k
}

// Kinds returns all kinds. The caller must not modify them.
func Kinds() []*Kind { return kinds }

// KindOf returns the kind with a name; nil for one of a later release.
func KindOf(name string) *Kind {
	if n := slices.IndexFunc(kinds, func(k *Kind) bool { return k.Name == name }); n >= 0 {
		return kinds[n]
	}
	return nil
}
