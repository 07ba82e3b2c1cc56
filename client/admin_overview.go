package client

import (
	"context"
	"errors"
	"net/http"

	"rollcall/api"
	"rollcall/internal/verdict"
)

// Overview returns the problems of the cluster with their remedies, its counts and its nodes. It needs no quorum.
//
// A node of an earlier release has no such route. Then complete is false, and the overview has only the
// nodes and their problems, from states that can be some seconds old.
func (c *Admin) Overview(ctx context.Context) (o api.Overview, complete bool, err error) {
	o, err = callAPI[api.Overview](ctx, c, http.MethodGet, "overview", nil, nil)
	if !LacksRoute(err) {
		return o, err == nil, err
	}
	nodes, err := c.Nodes(ctx)
	if err != nil {
		return o, false, err
	}
	return verdict.Overview(nodes, nil), false, nil
}

// Lasting reports whether repeating a call cannot help: a server has refused the request or its login, or
// lacks the route. Errors of the network and of a node that starts or stops are not lasting.
func Lasting(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.status < http.StatusInternalServerError && refused.status != http.StatusTooManyRequests
}
