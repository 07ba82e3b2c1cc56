package client

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"rollcall/api"
)

// Nodes returns the states of all nodes. Only Rollcall supports it.
func (c *Admin) Nodes(ctx context.Context) ([]api.NodeState, error) {
	var list api.Nodes
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/nodes", nil, &list)
	return list.Nodes, err
}

// RemoveNode removes a dead node from the Raft cluster, by its name or id. The server refuses
// to remove a live node.
func (c *Admin) RemoveNode(ctx context.Context, node string) error {
	return c.call(ctx, http.MethodDelete, "/rollcall/v1/nodes/"+url.PathEscape(node), nil, nil)
}

// Drain moves the clients of the server to other nodes; with false it accepts clients again.
// It does not wait for the clients.
func (c *Admin) Drain(ctx context.Context, on bool) error {
	method := http.MethodPost
	if !on {
		method = http.MethodDelete
	}
	return c.call(ctx, method, "/rollcall/v1/drain", nil, nil)
}

// Leave removes the server's node from the cluster permanently: it moves its clients to other
// nodes, leaves Raft, and exits. Leave does not wait for that.
func (c *Admin) Leave(ctx context.Context) error {
	return c.call(ctx, http.MethodPost, "/rollcall/v1/leave", nil, nil)
}

// Ready returns nil if the server is ready.
func (c *Admin) Ready(ctx context.Context) error {
	return c.call(ctx, http.MethodGet, "/readyz", nil, nil)
}

// Authority returns the certificate authority of the server in PEM.
func (c *Admin) Authority(ctx context.Context) (string, error) {
	answer, err := c.stream(ctx, http.MethodGet, "/rollcall/v1/ca", nil, nil, nil)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	return string(text), err
}
