package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

// SaveSnapshot writes a snapshot of all persistent data to w. With stale it is the data of
// this node, which needs no leader. It blocks until the snapshot is complete. After an error
// the written data is incomplete.
func (c *Client) SaveSnapshot(ctx context.Context, w io.Writer, stale bool) error {
	answer, err := c.openForm(ctx, endpoint.SaveSnapshot, endpoint.SaveQuery{Stale: stale}, nil, nil)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Body.Close() }()
	if _, err := io.Copy(w, answer.Body); err != nil {
		return fmt.Errorf("take the snapshot of %s: %w", c.base.Host, err)
	}
	return nil
}

// RestoreSnapshot replaces all persistent data by the snapshot in r. It returns the content of
// the snapshot and the changes; with dryRun it changes nothing. It blocks until the data is
// restored.
func (c *Client) RestoreSnapshot(ctx context.Context, r io.Reader, dryRun bool) (done api.Restored, err error) {
	return c.RestoreSnapshotWith(ctx, r, api.RestoreOptions{DryRun: dryRun})
}

// RestoreSnapshotWith is [Client.RestoreSnapshot] for a snapshot that may be sealed with another secret than
// that of the cluster. The secrets are sent in a header: use TLS, or a node on this machine.
func (c *Client) RestoreSnapshotWith(ctx context.Context, r io.Reader, o api.RestoreOptions) (done api.Restored, err error) {
	q := endpoint.RestoreQuery{DryRun: o.DryRun, WithoutSealed: o.WithoutSealed, Plan: o.Plan}
	header := make(http.Header)
	if o.SecretFile != nil {
		header.Set(api.BackupSecretHeader, secretLines(o.SecretFile))
	}
	answer, err := c.openForm(ctx, endpoint.RestoreSnapshot, q, header, r)
	if _, unanswered := errors.AsType[*url.Error](err); unanswered && !o.DryRun {
		if op, ok := errors.AsType[*net.OpError](err); !ok || op.Op != "dial" {
			err = fmt.Errorf("outcome unknown: the cluster has either the snapshot or its previous data, so repeat the restore: %w", err)
		}
	}
	if err != nil {
		return done, err
	}
	defer func() { _ = answer.Body.Close() }()
	return c.decodeForm(endpoint.RestoreSnapshot, answer.Body)
}

// secretLines returns the lines of a secret file without its comments, separated by commas.
func secretLines(file []byte) string {
	var lines []string
	for line := range strings.Lines(strings.TrimPrefix(string(file), "\uFEFF")) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, ",")
}
