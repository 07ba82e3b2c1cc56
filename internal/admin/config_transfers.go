package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	"rollcall/api"
	"rollcall/internal/protocol/httpcall"
)

// ExportConfigs writes configurations to w as a zip that Nacos can import too. It blocks until the zip is
// complete. After an error the written data is incomplete.
func (c *Client) ExportConfigs(ctx context.Context, s api.ConfigSelection, w io.Writer) error {
	answer, err := c.stream(ctx, http.MethodGet, "/rollcall/v1/configs/export", httpcall.Query(s), nil, nil)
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
	return c.transfer(ctx, "import", httpcall.Query(q), q.DryRun, zip)
}

// CloneConfigs copies configurations into another namespace. See [Client.ImportConfigs] for errors.
func (c *Client) CloneConfigs(ctx context.Context, q api.CloneQuery) (api.Imported, error) {
	return c.transfer(ctx, "clone", httpcall.Query(q), q.DryRun, nil)
}

// ConfigBatches returns the newest imports, clones, bulk removals and undos of a namespace.
func (c *Client) ConfigBatches(ctx context.Context, namespace string) (api.List[api.RecentBatch], error) {
	return callBulk[api.List[api.RecentBatch]](ctx, c, http.MethodGet, "configs/batches", api.BatchesQuery{Namespace: namespace}, nil)
}

// UndoBatch undoes a batch that [Client.ConfigBatches] lists. See [Client.ImportConfigs] for errors.
func (c *Client) UndoBatch(ctx context.Context, q api.UndoQuery) (api.Imported, error) {
	return c.transfer(ctx, "undo", httpcall.Query(q), q.DryRun, nil)
}

func (c *Client) transfer(ctx context.Context, route string, q url.Values, dryRun bool, zip io.Reader) (result api.Imported, err error) {
	header := make(http.Header)
	if zip != nil {
		header.Set("Content-Type", "application/zip")
		header.Set("Expect", "100-continue") // a refusal arrives before a large body can break the connection
	}
	answer, err := c.stream(ctx, http.MethodPost, "/rollcall/v1/configs/"+route, q, header, zip)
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
		err = fmt.Errorf("outcome unknown: some configurations may be written. A dry run shows the rest, and it is safe to repeat the %s: %w", route, err)
	}
	return result, err
}
