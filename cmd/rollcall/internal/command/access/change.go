package access

import (
	"context"

	"rollcall/client"
)

// confirmsAnyRemoval reports whether the server is a node of an earlier release, which answers ok to a removal
// that matches nothing. Other nodes judge better than a look at their lists, which can lag behind the leader.
func confirmsAnyRemoval(ctx context.Context, cl *client.Admin) bool {
	id, err := cl.Identify(ctx)
	return err == nil && !id.Node.IsValid()
}
