package recipients

import (
	"context"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/storetest"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/history"
)

type noCallers struct{}

func (noCallers) Subscribers(naming.ServiceKey) []push.Subscription { return nil }
func (noCallers) Polls(naming.ServiceKey) ([]push.Poll, bool)       { return nil, false }

// surveysInAMinute empties a service each second after a publication. All clients are at one address.
func surveysInAMinute(t *testing.T, instances int) int64 {
	t.Helper()
	log, _ := problemtest.Part()
	store, nodes := storetest.NewFake(), fanout.New("", nil)
	router := consistency.NewRouter(store, storetest.NewFake())
	past := history.New(filepath.Join(t.TempDir(), "history"), router, noCallers{}, nodes, log)
	agent := connection()
	agent.Got = []history.Version{{Config: naming.ServiceKey{Name: "app"}, Number: 1}}
	for n := range instances {
		agent.Instances = append(agent.Instances, publisher("other", n).Instances...)
	}
	var surveys atomic.Int64
	past.Follow(&Matcher{
		from: Sources{Log: NewLog(""), Router: router}, history: past,
		askAddresses: fanout.Register(nodes, "addresses", func(context.Context, addressQuestion) ([]string, error) {
			return []string{agent.Address}, nil
		}),
		askVersions: fanout.Register(nodes, "versions", func(context.Context, []string) ([]history.Version, error) {
			return agent.Got, nil
		}),
		askSurvey: fanout.Register(nodes, "survey", func(context.Context, surveyQuestion) ([]*client, error) {
			surveys.Add(1)
			return []*client{agent}, nil
		}),
	})
	router.Watch(past.Watch)
	runtest.Start(t, past.Run)
	synctest.Wait()
	past.Published(api.Event{DataID: "app", Version: 1, Time: time.Now()})
	for n := range 60 {
		job := consistency.Publication{Service: naming.ServiceKey{Namespace: "public", Group: "g", Name: fmt.Sprint(n)}, Publisher: "job"}
		job.Instances = []*naming.Registration{new(naming.NewRegistration("127.0.0.1", 80))}
		require.NoError(t, store.Publish(t.Context(), job))
		job.Instances, job.Cause = nil, consistency.CauseClient
		require.NoError(t, store.Publish(t.Context(), job))
		time.Sleep(time.Second)
		synctest.Wait()
	}
	return surveys.Load()
}

func TestMatcher_ASmallSurveyDelaysNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { require.EqualValues(t, 60, surveysInAMinute(t, 1000)) })
}

func TestMatcher_ALargeSurveyDelaysTheNext(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { require.EqualValues(t, 12, surveysInAMinute(t, 22_000)) })
}
