package problem

import (
	"context"
	"log/slog"
	"strings"
	"time"
)

// RepeatedWarning reports a warning that is logged as a passing event, but keeps recurring.
var RepeatedWarning = define(Kind{ //nolint:gochecknoglobals // part of the catalog
	Name: "repeated-warning", Code: "repeated-warning", Log: "a warning keeps being logged",
	Text: "the log of {nodes} repeats the warning {subject:quoted}",
	Fix:  "search that log for the warning; this notice ends 15 minutes after the last one",
})

const (
	repeatPeriod = 5 * time.Minute
	repeatCount  = 3 // of successive periods
)

// handler counts the warnings of a log, including those of libraries.
type handler struct {
	table *Table
	next  slog.Handler
}

// handled marks the context of a line that a table has written or counted.
type handled struct{}

// Enabled implements [slog.Handler]. Warnings are counted at every log level.
func (h *handler) Enabled(ctx context.Context, level slog.Level) bool {
	isCounted := level >= slog.LevelWarn && ctx.Value(handled{}) == nil
	return isCounted || h.next.Enabled(ctx, level)
}

// Handle implements [slog.Handler].
func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level < slog.LevelWarn || ctx.Value(handled{}) != nil {
		return h.next.Handle(ctx, r)
	}
	message, _, _ := strings.Cut(r.Message, ": ") // libraries append addresses and errors
	if h.table.repeats(clip(message), time.Now()) {
		RepeatedWarning.Seen(&Reporter{slog.New(h), h.table}, Named(message), nil, "warning", message)
	}
	ctx = context.WithValue(ctx, handled{}, true)
	if !h.next.Enabled(ctx, r.Level) {
		return nil
	}
	return h.next.Handle(ctx, r)
}

// WithAttrs implements [slog.Handler].
func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &handler{h.table, h.next.WithAttrs(attrs)}
}

// WithGroup implements [slog.Handler].
func (h *handler) WithGroup(name string) slog.Handler {
	return &handler{h.table, h.next.WithGroup(name)}
}

// streak counts the successive periods in which a warning was logged.
type streak struct {
	began   time.Time
	periods int
}

// period returns the number of the period that contains now. The first has 1.
func (s streak) period(now time.Time) int { return int(now.Sub(s.began)/repeatPeriod) + 1 }

func (s streak) broken(now time.Time) bool { return s.period(now) > s.periods+1 }

// repeats counts a warning, and reports whether it has lasted.
func (t *Table) repeats(message string, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	s, known := t.streaks[message]
	if !known || s.broken(now) {
		s.began = now
	}
	s.periods = s.period(now)
	if known || len(t.streaks) < maxKept {
		t.streaks[message] = s
	}
	return s.periods >= repeatCount
}
