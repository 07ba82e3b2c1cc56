package appconfig_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/endpoint"
)

// laggingCluster is a load balancer in front of two nodes. The one that lags answers each read that is not consistent.
type laggingCluster struct {
	balanced, current, lagging clitest.Shell
	noLeader                   atomic.Bool
	consistentReads            atomic.Int64
}

func startLaggingCluster(t *testing.T) *laggingCluster {
	t.Helper()
	current, currentNode := clitest.Start(t)
	lagging, laggingNode := clitest.Start(t)
	c := &laggingCluster{current: current, lagging: lagging}
	balancer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		consistent := r.Header.Get(endpoint.ConsistentHeader) != ""
		if consistent {
			c.consistentReads.Add(1)
		}
		if consistent && c.noLeader.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			_ = json.NewEncoder(w).Encode(api.Error{Code: api.CodeUnavailable, Reason: api.ReasonNoLeader, Text: "no leader"})
			return
		}
		node := currentNode
		if r.Method == http.MethodGet && !consistent {
			node = laggingNode
		}
		r.Header.Set("Authorization", "Bearer "+node.Token)
		r.RemoteAddr = "" // so that the proxy does not name the caller
		httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node.HTTPAddr()}).ServeHTTP(w, r)
	}))
	t.Cleanup(balancer.Close)
	c.balanced = current.With("ROLLCALL_SERVER", balancer.URL)
	return c
}

// numberedFiles returns a directory with the files G/0, G/1 and so on.
func numberedFiles(t *testing.T, count int, content string) string {
	t.Helper()
	var pairs []string
	for n := range count {
		pairs = append(pairs, fmt.Sprint("G/", n), content+"\n")
	}
	return configDir(t, pairs...)
}

func TestDiff_LaggingNode_DecidesByAcknowledgedWrites(t *testing.T) {
	t.Parallel()
	c := startLaggingCluster(t)
	old := numberedFiles(t, 20, "old")
	changed := numberedFiles(t, 20, "new")
	exits(t, c.lagging, 0, "apply", old)
	exits(t, c.current, 0, "apply", old)
	exits(t, c.current, 0, "apply", changed)

	exits(t, c.balanced, 0, "diff", changed)
	require.Contains(t, exits(t, c.balanced, 3, "diff", old).Out, "-new\n+old\n")
	exits(t, c.balanced, 3, "diff", "0", filepath.Join(old, "G", "0"), "--group", "G")
	exits(t, c.balanced, 3, "diff", "0", "--from-number", "1", "--group", "G")

	exits(t, c.lagging, 0, "apply", changed)
	c.consistentReads.Store(0)
	exits(t, c.balanced, 3, "diff", old)
	require.Less(t, c.consistentReads.Load(), int64(5), "not one for each file")
}

func TestAppConfig_WithoutALeader_OnlyPlainReadsWork(t *testing.T) {
	t.Parallel()
	c := startLaggingCluster(t)
	files := numberedFiles(t, 1, "old")
	exits(t, c.lagging, 0, "apply", files)
	c.noLeader.Store(true)

	for _, args := range [][]string{{"diff", files}, {"edit", "0", "--group", "G"}, {"rollback", "0", "--group", "G"}} {
		require.ErrorContains(t, exits(t, c.balanced, 1, args...).Err, "no leader", args)
	}
	exits(t, c.balanced, 0, "list")
	exits(t, c.balanced, 0, "get", "0", "--group", "G")
	exits(t, c.balanced, 0, "history", "0", "--group", "G")
}
