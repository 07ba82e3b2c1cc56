package parsing

import (
	"context"

	"rollcall/internal/config/syntax"
	"rollcall/server/internal/config/merge"
)

// Flatten returns the result of [syntax.Flatten]. It waits as [Queue.Check] does, and also fails with [ErrBusy].
func (q *Queue) Flatten(ctx context.Context, format, content string) ([]syntax.Property, error) {
	return inTurn(ctx, q, len(content), func() ([]syntax.Property, error) { return syntax.Flatten(ctx, format, content) })
}

// Merge returns the result of [merge.Merge]. It waits as [Queue.Check] does, and also fails with [ErrBusy].
func (q *Queue) Merge(
	ctx context.Context, format string, v merge.Versions, choices []merge.Choice,
) (merge.Result, error) {
	size := len(v.Base) + len(v.Mine) + len(v.Theirs)
	return inTurn(ctx, q, size, func() (merge.Result, error) { return merge.Merge(ctx, format, v, choices) })
}
