package nacos

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

type busyError struct{}

func (busyError) Error() string { return "server limit match." }

func (busyError) Refusal() (status, code int) { return http.StatusServiceUnavailable, 0 }

// nacos3 returns a client of a server whose lists are empty unless serve fails.
func nacos3(serve func() error) *Client {
	return New(func(_ context.Context, _, path string, _ url.Values, into any) error {
		if !strings.HasPrefix(path, "/v3/") {
			return errors.ErrUnsupported
		}
		return errors.Join(serve(), json.Unmarshal([]byte(`{"data":{"totalCount":0}}`), into))
	})
}

func listAt(ctx context.Context, c *Client, server string) error {
	_, err := c.Reader(&Transport{Server: server}, "shop").List(ctx)
	return err
}

func TestList_BusyServer_IsRetriedForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refusals := 3
		c := nacos3(func() error {
			if refusals == 0 {
				return nil
			}
			refusals--
			return busyError{}
		})
		require.NoError(t, listAt(t.Context(), c, "a"))
		refusals = 3
		_, err := c.NamespacesOfConfigs(t.Context())
		require.NoError(t, err)
		refusals = 10
		require.ErrorIs(t, listAt(t.Context(), c, "a"), busyError{})
	})
}

func TestList_ReadersOfOneServerTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var started atomic.Int32
		var g errgroup.Group
		answer := make(chan error)
		serve := func() error {
			started.Add(1)
			return <-answer
		}
		for _, server := range []string{"a", "a", "a", "b"} {
			g.Go(func() error { return listAt(t.Context(), nacos3(serve), server) })
		}
		synctest.Wait()
		atOnce := started.Load()
		close(answer)
		require.NoError(t, g.Wait())
		require.EqualValues(t, 2, atOnce, "one for each server")

		hanging := nacos3(func() error { time.Sleep(time.Hour); return nil })
		g.Go(func() error { return listAt(t.Context(), hanging, "a") })
		synctest.Wait()
		require.ErrorIs(t, listAt(t.Context(), hanging, "a"), context.DeadlineExceeded)
		require.NoError(t, g.Wait())
	})
}
