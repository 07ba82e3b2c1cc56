package server

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestFaultLog_LogsBeginningAndEndOnce(t *testing.T) {
	var out bytes.Buffer
	var state api.NodeState
	l := newFaultLog(func() api.NodeState { return state }, slog.New(slog.NewTextHandler(&out, nil)), prometheus.NewRegistry())
	now := time.Now()
	during := func(d time.Duration, s api.NodeState) string {
		state = s
		out.Reset()
		for end := now.Add(d); now.Before(end); now = now.Add(faultInterval) {
			l.look(now)
		}
		return out.String()
	}
	require.Empty(t, during(electionGrace, api.NodeState{NoLeader: "an election"}))
	require.Empty(t, during(time.Minute, api.NodeState{}))
	broken := api.NodeState{NoLeader: "first", ReadOnly: "second", Undecryptable: "third"}
	logged := during(faultReminder, broken)
	for _, reason := range broken.Faults() {
		require.Equal(t, 1, strings.Count(logged, "err="+reason), logged)
	}
	require.Equal(t, 3, strings.Count(during(time.Minute, broken), "level=WARN"), "a reminder")
	require.Equal(t, 3, strings.Count(during(time.Minute, api.NodeState{}), " again"))
}
