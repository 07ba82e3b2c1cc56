package recipients

import (
	"fmt"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/monitor/callers"
)

// grpcClients is a node without heartbeats.
type grpcClients []callers.Session

func (c grpcClients) Sessions() iter.Seq[callers.Session] { return slices.Values(c) }
func (grpcClients) Publishers() map[string]int            { return nil }

func TestSurvey_HasOnlyTheLastRemovalsOfOtherServices(t *testing.T) {
	t.Parallel()
	log, now := NewLog(""), time.Now()
	var connected grpcClients
	deregister := func(app string, pause time.Duration, count int) {
		connected = append(connected, callers.Session{
			Client: push.Client{ID: app, App: app, IP: "127.0.0.1"}, Publishes: func() []naming.ServiceKey { return nil },
		})
		for n := range count {
			k := consistency.Key{Service: naming.ServiceKey{Name: fmt.Sprint(app, n)}, Publisher: app}
			removed := consistency.Change{Key: k, Before: new(naming.Registration), Source: consistency.SourceLive}
			log.changed(&removed, now.Add(time.Duration(n)*pause-10*time.Minute))
		}
	}
	deregister("neighbor", 5*time.Second, 3) // it has stopped, one service after the other
	deregister("agent", time.Minute, 10)
	router := consistency.NewRouter(storetest.NewFake(), storetest.NewFake())
	m := Matcher{from: Sources{Log: log, Router: router, Connections: connected, Heartbeats: connected}}

	q := surveyQuestion{Addresses: []string{"127.0.0.1"}, Services: []naming.ServiceKey{{Name: "agent2"}}}
	clients, err := m.localSurvey(t.Context(), q)
	require.NoError(t, err)
	var names []string
	for _, p := range hostsOf(clients)["127.0.0.1"].publishers {
		for k := range p.services {
			names = append(names, k.Name)
		}
	}
	require.ElementsMatch(t, []string{"neighbor0", "neighbor1", "neighbor2", "agent2", "agent9"}, names)
}
