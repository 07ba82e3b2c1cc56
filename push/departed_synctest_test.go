package push

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func anyInstance(*naming.Registration) bool { return true }

func TestClients_ADepartedOneStaysForTheGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, _ := start(t, newRegistry())
		c := connect(t, e, e.GRPC(), nil)
		c.Subscribe(service("a"), naming.Filter{})
		c.Answered(service("a"), naming.Filter{}, &naming.ServiceInfo{ChangedMs: 1})
		c.Leave(Departure{Closed: true, ReturnsWithin: time.Second})

		open, departed, _ := e.Clients(service("a"), anyInstance)
		require.Empty(t, open)
		require.Len(t, departed, 1)
		require.False(t, departed[0].Holds, "its list was empty")
		require.Equal(t, time.Second, time.Until(departed[0].Until))

		time.Sleep(e.cfg.Grace - time.Second)
		_, departed, _ = e.Clients(service("a"), anyInstance)
		require.Len(t, departed, 1)
		time.Sleep(time.Second)
		_, departed, _ = e.Clients(service("a"), anyInstance)
		require.Empty(t, departed)
		require.Empty(t, e.departed.byService)
	})
}

func TestLimit_DepartedSubscriptions_ReportsHowLongTheForgottenOnesMatter(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	synctest.Test(t, func(t *testing.T) {
		e, _ := start(t, newRegistry())
		c := connect(t, e, e.GRPC(), nil)
		c.Subscribe(service("a"), naming.Filter{})
		c.Leave(Departure{ReturnsWithin: time.Minute})
		many := &departedClient{Absence: Departure{}.Absence(e.cfg.Grace)}
		for n := range maxDeparted {
			many.subscriptions = append(many.subscriptions, departedSubscription{service: service(strconv.Itoa(n % 10))})
		}
		e.departed.add(many, e.cfg.Grace)

		_, departed, unknownUntil := e.Clients(service("a"), anyInstance)
		require.Empty(t, departed)
		require.Equal(t, time.Minute, time.Until(unknownUntil))
	})
}
