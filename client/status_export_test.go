package client

import (
	"context"

	"rollcall/naming"
)

// LoseSubscription ends a subscription at the server, without the knowledge of the client.
func LoseSubscription(ctx context.Context, c *Client, svc naming.ServiceKey) error {
	return c.connector.current().unsubscribe(ctx, c.complete(svc))
}
