package drain

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/push"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/cluster/fanout"
)

func TestUpgrade_ASubscriberThatLeavesAnOlderNodeIsLostUntilItArrivesElsewhere(t *testing.T) {
	for _, transport := range []string{api.TransportGRPC, api.TransportUDP} {
		client := push.Client{ID: "127.0.0.2:5000#true", IP: "127.0.0.2", Agent: "sdk"}
		left := api.Subscriber{ServiceName: api.ServiceNameOf(db()), Disconnected: true}
		left.Caller = api.Caller{Client: client.ID, IP: client.IP, Agent: client.Agent, Transport: transport}
		var w Wait
		lost := func(older wireHolders, arrived ...receipt) int {
			began := time.Now()
			newer := answer{Status: confirm.Status{Now: confirm.MomentOf(began)}, Receipts: arrived}
			answers := []fanout.Answer[answer]{
				{Node: "older", Value: older.withReceipts(began, time.Minute)}, {Node: "newer", Value: newer},
			}
			return len(w.observe(began, answers, nil).outcome.Lost)
		}
		require.Equal(t, 1, lost(wireHolders{Pending: []api.Subscriber{left}}), transport)
		require.Equal(t, 1, lost(wireHolders{}), "the node reports it only once")

		p := push.Progress{Service: db(), Transport: transport, Joined: time.Now()}
		p.Client = client
		if transport == api.TransportUDP { // it queries any node, and so had both subscriptions at once
			p.Joined = p.Joined.Add(-time.Hour)
		}
		require.Zero(t, lost(wireHolders{}, new(Waiter).receiptOf(p, confirm.Confirmed)), transport)
	}
}
