package monitor

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

func awaitRecordedEvents(t *testing.T, n *Node, count int, args ...string) (events []RecordedEvent) {
	t.Helper()
	Eventually(t, time.Minute, func() error {
		if events, _ = RecordedEvents(t, n, args...); len(events) != count {
			return fmt.Errorf("%d events %v instead of %d", len(events), args, count)
		}
		return nil
	})
	return events
}

func TestEvents_CausesOutliveTheirNode(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		c := StartCluster(t, 3)
		owner, other := c.Running()[0], c.Running()[1]
		conn := Connect(t, owner.GRPCAddr())
		size := 300 // more than the share of one service
		if FullSize() {
			size = 1000
		}
		var batch []Fields
		for k := range size {
			ip := fmt.Sprintf("127.1.%d.%d", k/250, k%250)
			batch = append(batch, Instance(ip, 80))
			conn.Register(t, Service{Name: fmt.Sprint("many-", k)}, Instance(ip, 81)).OK(t)
		}
		conn.Batch(t, Service{Name: "orders"}, batch...).OK(t)
		silent := Params{"serviceName": "silent", "ip": "127.0.0.1", "port": "80", "metadata": `{"preserved.heart.beat.interval":"500","preserved.heart.beat.timeout":"500","preserved.ip.delete.timeout":"600"}`}
		require.Equal(t, http.StatusOK, owner.Do(t, http.MethodPost, "/nacos/v1/ns/instance", silent).Status)
		require.False(t, awaitRecordedEvents(t, other, 1, "silent", "--kind", "expired")[0].LastHeartbeat.IsZero())

		conn.Abort(t)
		awaitRecordedEvents(t, other, 2*size, "--kind", "connection-lost")
		Eventually(t, time.Minute, func() error { // the other node has applied the removals itself
			written, err := os.ReadFile(filepath.Join(other.DataDir(), "events", "events.jsonl"))
			if count := strings.Count(string(written), `"connection-lost"`); count != 2*size {
				return fmt.Errorf("%d lines: %w", count, err)
			}
			return nil
		})
		owner.Kill(t)
		events, missing := RecordedEvents(t, other, "--kind", "connection-lost")
		require.Equal(t, []string{c.Name(owner)}, missing)
		addresses := make(map[string]bool)
		for _, e := range events {
			require.Equal(t, "connection closed", e.Cause)
			addresses[e.Address] = true
		}
		require.Len(t, events, 2*size)
		require.Len(t, addresses, 2*size)
		require.Contains(t, other.RequireTool(t, "events", "orders", "127.1.0.0:80"), "connection closed")
		if FullSize() {
			awaitRecordedEvents(t, other, 1, "--kind", "node-lost")
		}
	})
}

func TestEvents_SurviveAKillWithoutDuplicates(t *testing.T) {
	t.Parallel()
	n := StartNode(t)
	db := Params{"serviceName": "db", "ip": "127.0.0.1", "port": fmt.Sprint(n.HTTPPort()), "ephemeral": "false"}
	require.Equal(t, http.StatusOK, n.Do(t, http.MethodPost, "/nacos/v1/ns/instance", db).Status)
	require.Equal(t, http.StatusOK, n.Do(t, http.MethodPut, "/nacos/v1/ns/instance", db.With(Params{"weight": "5"})).Status)
	require.Equal(t, http.StatusOK, n.Do(t, http.MethodDelete, "/nacos/v1/ns/instance", db).Status)
	selected := []string{"db", "--kind", "registered,changed,deregistered"}
	before := awaitRecordedEvents(t, n, 3, selected...)
	require.Equal(t, []string{"weight=1", "weight=5"}, []string{before[1].Old, before[1].New})
	Eventually(t, time.Minute, func() error {
		if written, err := os.ReadFile(filepath.Join(n.DataDir(), "events", "events.jsonl")); !strings.Contains(string(written), before[0].ID) {
			return fmt.Errorf("the last event is not written: %w", err)
		}
		return nil
	})
	KillWithoutJournal(t, n)
	require.NoError(t, n.Launch())
	Eventually(t, time.Minute, func() error { // lists are refused for longer
		if _, text, code := n.Tool(t, "events"); code != 0 {
			require.NotContains(t, text, "lists are not shown")
			return errors.New(text)
		}
		return nil
	})
	after, _ := RecordedEvents(t, n, selected...)
	require.Equal(t, before, after)
}
