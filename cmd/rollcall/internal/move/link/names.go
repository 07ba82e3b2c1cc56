package link

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"rollcall/client"
	"rollcall/internal/protocol/nacos"
)

// catalog returns a client that reads the names of services and namespaces from the connection's current server.
func (c *connection) catalog() *nacos.Client {
	return nacos.New(func(ctx context.Context, _, path string, query url.Values, into any) error {
		body, err := c.hooks.Get(ctx, path, query)
		e, refused := errors.AsType[*client.ServerError](err)
		if refused && slices.Contains([]int{http.StatusNotFound, http.StatusGone, http.StatusNotImplemented}, e.Status) {
			return fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
		}
		if err == nil && json.Unmarshal(body, into) != nil {
			return fmt.Errorf("the answer to %s is no list: check the address and its context path", path)
		}
		return err
	})
}
