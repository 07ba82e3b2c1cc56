package push

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestLimit_DroppedSubscriptions_ReportsThatTheOldestAreForgotten(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	synctest.Test(t, func(t *testing.T) {
		e, _ := start(t, newRegistry())
		drop := func(subscriptions int) time.Time {
			time.Sleep(time.Second)
			c := connect(t, e, e.GRPC(), nil)
			for n := range subscriptions {
				c.Subscribe(service(strconv.Itoa(n)), naming.Filter{})
			}
			c.Close()
			return time.Now()
		}
		requireAll := func(since time.Time, wantComplete bool) {
			t.Helper()
			found, complete := e.Dropped(since, func(naming.ServiceKey, time.Time) bool { return true })
			require.Len(t, found, maxDrops)
			require.Equal(t, wantComplete, complete)
		}

		first, second := drop(1), drop(maxDrops-1)
		requireAll(first, true)
		drop(1)
		requireAll(first, false)
		requireAll(second, true)
	})
}
