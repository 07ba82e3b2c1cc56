package integration

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
)

// AwaitStatus waits until a query with these login parameters returns a status.
func (n *Node) AwaitStatus(t *testing.T, status int, login Params) {
	t.Helper()
	Eventually(t, Secs(20), func() error {
		if a := n.Do(t, "GET", "/nacos/v1/ns/instance/list", login.With(Params{"serviceName": "s"}), WithoutLogin()); a.Status != status {
			return fmt.Errorf("%s: %d %s", n.Name, a.Status, a.Body)
		}
		return nil
	})
}

// Metric returns the sum of a metric's series with these labels.
func (n *Node) Metric(tb testing.TB, name string, labels ...string) float64 {
	tb.Helper()
	r, err := n.TryRaw(http.MethodGet, "/metrics", "", "")
	require.NoError(tb, err)
	sum := 0.0
	for line := range strings.Lines(r.Body) {
		series, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		base, rest, _ := strings.Cut(series, "{")
		if base != name || slices.ContainsFunc(labels, func(l string) bool { return !strings.Contains(rest, l) }) {
			continue
		}
		v, err := strconv.ParseFloat(value, 64)
		require.NoError(tb, err)
		sum += v
	}
	return sum
}

// RecordedEvent is an entry in the JSON of `rollcall events`.
type RecordedEvent struct {
	ID, Kind, Service, Address, Cause, Old, New string
	Count                                       int
	LastHeartbeat                               time.Time
}

// RecordedEvents runs `rollcall events`, and returns the events and the nodes that did not answer.
func RecordedEvents(t *testing.T, n *Node, args ...string) (events []RecordedEvent, missing []string) {
	t.Helper()
	var list struct {
		Items   []RecordedEvent
		Missing []string
	}
	require.NoError(t, json.Unmarshal([]byte(n.RequireTool(t, append([]string{"events", "-o", "json"}, args...)...)), &list))
	return list.Items, list.Missing
}

// StatusReport is the JSON of `rollcall status`.
type StatusReport struct {
	Safe     bool
	MayFail  int
	Problems []struct{ Code, Node, Service, Remedy string }
	Counts   struct{ Namespaces, Services, Instances int }
	Nodes    []struct{ GRPCAddress string }
	Services []struct{ Service string }
}

// Codes returns the codes of the problems.
func (r StatusReport) Codes() (codes []string) {
	for _, p := range r.Problems {
		codes = append(codes, p.Code)
	}
	return codes
}

// StatusReportOf runs `rollcall status`, and requires its exit code.
func StatusReportOf(t *testing.T, n *Node, wantCode int, args ...string) (r StatusReport) {
	t.Helper()
	out, errs, code := n.Tool(t, append([]string{"status", "-o", "json"}, args...)...)
	require.Equal(t, wantCode, code, "%s%s", out, errs)
	require.NoError(t, json.Unmarshal([]byte(out), &r), "%s%s", out, errs)
	return r
}

// Status asks for the overview without starting a command. It is empty while the node does not answer.
func (n *Node) Status(t *testing.T) problemtest.Status {
	t.Helper()
	return func() (o api.Overview) {
		token := WithHeader("Authorization", "Bearer "+n.OperatorToken())
		r, err := n.TryRaw(http.MethodGet, "/rollcall/v1/overview", "", "", token)
		if err == nil && r.Status == http.StatusOK {
			r.JSON(t, &o)
		}
		return o
	}
}
