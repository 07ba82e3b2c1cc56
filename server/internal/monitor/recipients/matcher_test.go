package recipients

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/history"
)

// An agent can register all instances of a site, and read all its configurations, over one connection.
func TestAllocations_MatchStopsAtTheLimitOfRecipients(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	log, _ := problemtest.Part()
	nodes := fanout.New("", nil)
	past := history.New(filepath.Join(t.TempDir(), "history"), nil, nil, nodes, log)
	agent := connection()
	for n := range 4000 {
		agent.Instances = append(agent.Instances, publisher(fmt.Sprint(n%10), n).Instances...)
	}
	for n := range int64(1000) {
		past.Published(api.Event{DataID: "app", Version: n + 1, Time: time.Now()})
		agent.Got = append(agent.Got, history.Version{Config: naming.ServiceKey{Name: "app"}, Number: n + 1})
	}
	neighbor := connection(func(c *client) { c.Got = agent.Got })
	m := &Matcher{history: past, askSurvey: fanout.Register(nodes, "survey", func(context.Context, surveyQuestion) ([]*client, error) {
		return []*client{agent, neighbor, publisher("other", 1)}, nil
	})}

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	found, _ := m.match(t.Context(), nil, []string{agent.Address})
	m.record(found)
	runtime.ReadMemStats(&after)
	require.Len(t, found, len(agent.Got))
	require.Less(t, (after.TotalAlloc-before.TotalAlloc)>>20, uint64(100), "MiB")
}
