package admin

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"rollcall/api"
)

// Nodes returns the states of all nodes. Only Rollcall supports it.
func (c *Client) Nodes(ctx context.Context) ([]api.NodeState, error) {
	var list api.Nodes
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/nodes", nil, &list)
	return list.Nodes, err
}

// RemoveNode removes a dead node from the Raft cluster, by its name or id. The server refuses
// to remove a live node.
func (c *Client) RemoveNode(ctx context.Context, node string) error {
	return c.call(ctx, http.MethodDelete, "/rollcall/v1/nodes/"+url.PathEscape(node), nil, nil)
}

// Drain moves the clients of the server to other nodes; with false it accepts clients again.
// It does not wait for the clients.
func (c *Client) Drain(ctx context.Context, on bool) error {
	method := http.MethodPost
	if !on {
		method = http.MethodDelete
	}
	return c.call(ctx, method, "/rollcall/v1/drain", nil, nil)
}

// Leave removes the server's node from the cluster permanently: it moves its clients to other
// nodes, leaves Raft, and exits. Leave does not wait for that.
func (c *Client) Leave(ctx context.Context) error {
	return c.call(ctx, http.MethodPost, "/rollcall/v1/leave", nil, nil)
}

// Ready returns nil if the server is ready.
func (c *Client) Ready(ctx context.Context) error {
	return c.call(ctx, http.MethodGet, "/readyz", nil, nil)
}

// Authority returns the certificate authority of the server in PEM.
func (c *Client) Authority(ctx context.Context) (string, error) {
	answer, err := c.stream(ctx, http.MethodGet, "/rollcall/v1/ca", nil, nil, nil)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	return string(text), err
}

// RotateCA takes a step in the rotation of the cluster's CA, and returns when all nodes have applied it.
func (c *Client) RotateCA(ctx context.Context, step api.CAStep) error {
	_, err := callAPI[struct{}](ctx, c, http.MethodPost, "ca/rotation", nil, api.CARotation{Step: step})
	return err
}

// Switches returns all switches.
func (c *Client) Switches(ctx context.Context) (api.List[api.Switch], error) {
	return callAPI[api.List[api.Switch]](ctx, c, http.MethodGet, "switches", nil, nil)
}

// SetSwitch sets a switch, and returns the result.
func (c *Client) SetSwitch(ctx context.Context, name string, change api.SwitchChange) (api.Switch, error) {
	return callAPI[api.Switch](ctx, c, http.MethodPut, "switches", api.SwitchName{Name: name}, change)
}

// ResetLocalSwitch ends the local value of a switch on the node that is called. It needs no leader.
func (c *Client) ResetLocalSwitch(ctx context.Context, name string) (api.Switch, error) {
	return callAPI[api.Switch](ctx, c, http.MethodDelete, "switches", api.SwitchReset{Name: name, Local: true}, nil)
}

// ResetSwitch returns a switch to its default.
func (c *Client) ResetSwitch(ctx context.Context, name string) (api.Switch, error) {
	return callAPI[api.Switch](ctx, c, http.MethodDelete, "switches", api.SwitchName{Name: name}, nil)
}
