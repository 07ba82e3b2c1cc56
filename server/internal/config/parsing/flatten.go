package parsing

import (
	"context"

	"rollcall/internal/config/syntax"
)

// Flatten returns the result of [syntax.Flatten]. It waits as [Queue.Check] does, and also fails with [ErrBusy].
func (q *Queue) Flatten(ctx context.Context, format, content string) ([]syntax.Property, error) {
	return inTurn(ctx, q, syntax.Flatten, format, content)
}
