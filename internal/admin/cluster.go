package admin

import (
	"context"
	"io"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

// Nodes returns the states of all nodes. Only Rollcall supports it.
func (c *Client) Nodes(ctx context.Context) ([]api.NodeState, error) {
	list, err := c.CallForm(ctx, endpoint.ListNodes, nil)
	return list.Nodes, err
}

// AwaitConsistent returns when the node has every persistent write that was acknowledged before. It needs a leader.
// It is for a caller that goes on with too many reads to make each of them consistent.
func (c *Client) AwaitConsistent(ctx context.Context) error {
	_, err := c.Consistent().Call(ctx, endpoint.GetSession, nil, nil) // it needs no permission
	return err
}

// Drain moves the clients of the server to other nodes; with false it accepts clients again.
// It does not wait for the clients.
func (c *Client) Drain(ctx context.Context, on bool) error {
	if on {
		return c.DoForm(ctx, endpoint.Drain, nil)
	}
	return c.DoForm(ctx, endpoint.Undrain, nil)
}

// Authority returns the certificate authority of the server in PEM.
func (c *Client) Authority(ctx context.Context) (string, error) {
	answer, err := c.openForm(ctx, endpoint.GetCA, nil, nil, nil)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	return string(text), err
}
