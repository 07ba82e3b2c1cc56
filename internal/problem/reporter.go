package problem

import "log/slog"

// Reporter is what a part needs to report a condition: the table of its process, and the logger for the lines that
// announce it. The part writes its other log lines there too. Safe for concurrent use.
type Reporter struct {
	*slog.Logger
	Table *Table
}

// NewReporter returns a reporter with a table of its own. A nil logger discards.
func NewReporter(log *slog.Logger) *Reporter {
	if log == nil {
		return NewTable().Reporter(slog.DiscardHandler)
	}
	return NewTable().Reporter(log.Handler())
}

// Reporter returns a reporter that keeps its conditions in the table, and logs to next.
func (t *Table) Reporter(next slog.Handler) *Reporter {
	return &Reporter{slog.New(&handler{t, next}), t}
}

// With returns a reporter for the same table that adds attributes to each log line.
func (r *Reporter) With(args ...any) *Reporter { return &Reporter{r.Logger.With(args...), r.Table} }
