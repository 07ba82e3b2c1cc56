package appconfig

import (
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"
	"rollcall/naming"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/problemtest"
)

func TestStore_ReportsUnreadableRecordsAndFailedMaintenance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, status := problemtest.Part()
		r := newRecords()
		k := newKeys(r, "a")
		s := New(r, k, Limits{Bytes: 1 << 20, Age: time.Second}, log, nil)
		r.persistent.Listen(s.Changed)
		runtest.Start(t, s.Run)

		s.publish(t, id("a"), Write{}, "1")
		r.replaceDataKey(t)
		require.Equal(t, "a", problemtest.Await(t, status, api.ProblemUndecryptable).DataID)
		_, err := s.Keys(t.Context(), Filter{Visible: naming.AllVisible()})
		require.NoError(t, err)
		s.publish(t, id("a"), Write{}, "2")
		problemtest.AwaitEnd(t, status, api.ProblemUndecryptable)

		s.publish(t, id("a"), Write{}, "3")
		r.away.Store(true)
		time.Sleep(5 * time.Minute)
		require.Empty(t, status().Problems)
		problemtest.Await(t, status, "write-failed")
		r.away.Store(false)
		problemtest.AwaitEnd(t, status, "write-failed")
	})
}
