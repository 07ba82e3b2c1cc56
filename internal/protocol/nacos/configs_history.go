package nacos

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"rollcall/naming"
)

const (
	historyV1 = "/v1/cs/history"
	historyV3 = "/v3/admin/cs/history"
	// historyRows is the number of changes that are searched. Each costs a request, because lists have no checksums.
	historyRows = 20
)

// historyRow is a change. Its details have the content that it has replaced, unless it is a creation.
type historyRow struct {
	ID                  json.Number
	OpType, PublishType string
}

// FindPrevious returns the first checksum that matches among the previous contents of a configuration, newest first.
// An empty checksum stands for the time before a creation. A server that lacks or denies the history has none.
// It is a function, because a method of [Reader] would be public API.
func FindPrevious(
	ctx context.Context, r *Reader, k naming.ServiceKey, match func(sum string) bool,
) (sum string, found bool, err error) {
	for _, tenant := range r.client.dialect().tenants(r.namespace) {
		if sum, found, err = r.client.findPrevious(ctx, tenant, k, match); found || err != nil {
			break
		}
	}
	switch status, _ := refusal(err); {
	case unsupported(err), missing(err), errors.Is(err, errNoList), status == http.StatusForbidden:
		return "", false, nil
	case err != nil && !errors.As(err, new(*url.Error)): // the server has answered, so the others can be copied
		return "", false, fmt.Errorf("%w: read its history: %w", ErrRefused, err)
	}
	return sum, found, err
}

func (c *Client) findPrevious(
	ctx context.Context, tenant string, k naming.ServiceKey, match func(string) bool,
) (string, bool, error) {
	query := c.dialect().configForm(tenant, k)
	query.Set("search", "accurate")
	rows, _, err := list[historyRow]{c, c.pick(historyV1, historyV3+"/list"), query, historyRows}.page(ctx, 1)
	query.Del("search")
	for _, row := range rows {
		if row.PublishType == "gray" {
			continue
		}
		sum := ""
		if strings.TrimSpace(row.OpType) != "I" {
			var answer struct {
				MD5  string
				Data struct{ MD5 string }
			}
			query.Set("nid", row.ID.String())
			err := c.get(ctx, c.pick(historyV1, historyV3), query, &answer)
			if sum = cmp.Or(answer.MD5, answer.Data.MD5); sum == "" {
				return "", false, err
			}
		}
		if match(sum) {
			return sum, true, nil
		}
	}
	return "", false, err
}
