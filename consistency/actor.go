package consistency

import (
	"context"
	"strings"
)

type actorKey struct{}

// WithActor returns a context for the changes that a caller asks for. The actor is "user@address",
// or the address alone for a caller without a login.
func WithActor(ctx context.Context, actor string) context.Context {
	return context.WithValue(ctx, actorKey{}, strings.ToValidUTF8(actor, "?")) // protobuf takes no other text
}

// ActorOf returns the actor of a context; it is empty for the work of a node itself.
func ActorOf(ctx context.Context) string {
	actor, _ := ctx.Value(actorKey{}).(string)
	return actor
}
