package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

// ExportConfigs writes configurations to w as a zip that Nacos can import too. It blocks until the zip is
// complete. After an error the written data is incomplete.
func (c *Client) ExportConfigs(ctx context.Context, s api.ConfigSelection, w io.Writer) error {
	answer, err := c.open(ctx, endpoint.ExportConfigs, s, nil, nil)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if _, err := io.Copy(w, answer.Body); err != nil {
		return fmt.Errorf("the export of %s is incomplete: %w", c.base.Host, err)
	}
	return nil
}

// ImportConfigs publishes the configurations of a zip or a MySQL dump. The node checks all of them before it writes
// one. If it refuses some or stops in the middle, the error comes with a result that lists the written configurations.
// If it refuses [api.ImportOptions.Plan], the result is the present plan.
func (c *Client) ImportConfigs(ctx context.Context, q api.ImportQuery, zip io.Reader) (api.Imported, error) {
	return c.transfer(ctx, endpoint.ImportConfigs, q, q.DryRun, zip)
}

// CloneConfigs copies configurations into another namespace. See [Client.ImportConfigs] for errors.
func (c *Client) CloneConfigs(ctx context.Context, q api.CloneQuery) (api.Imported, error) {
	return c.transfer(ctx, endpoint.CloneConfigs, q, q.DryRun, nil)
}

// UndoBatch undoes a batch that [endpoint.ListBatches] lists. See [Client.ImportConfigs] for errors.
func (c *Client) UndoBatch(ctx context.Context, q api.UndoQuery) (api.Imported, error) {
	return c.transfer(ctx, endpoint.UndoBatch, q, q.DryRun, nil)
}

func (c *Client) transfer[Q, B any](
	ctx context.Context, e endpoint.Endpoint[Q, B, api.Imported], q Q, dryRun bool, zip io.Reader,
) (result api.Imported, err error) {
	header := make(http.Header)
	if zip != nil {
		header.Set("Content-Type", endpoint.Zip{}.MediaType())
		header.Set("Expect", "100-continue") // a refusal arrives before a large body can break the connection
	}
	answer, err := c.open(ctx, e, q, header, zip)
	if refused, ok := errors.AsType[*refusedError](err); ok {
		var stopped api.ImportError
		_ = json.Unmarshal(refused.body, &stopped) // other refusals have no result
		return stopped.Result, err
	}
	if err == nil {
		defer answer.Body.Close()
		if err = json.NewDecoder(answer.Body).Decode(&result); err != nil {
			err = fmt.Errorf("decode the answer of %s: %w", c.base.Host, err)
		}
	}
	if op, ok := errors.AsType[*net.OpError](err); err != nil && !dryRun && (!ok || op.Op != "dial") {
		err = fmt.Errorf("outcome unknown: some configurations may be written. "+
			"A dry run shows the rest, and it is safe to repeat the %s: %w", path.Base(e.Path), err)
	}
	return result, err
}
