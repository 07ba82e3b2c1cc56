package events

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/push"
	"rollcall/server/internal/service/checks"
)

func three(t *testing.T) cluster {
	t.Helper()
	c := cluster{}
	for _, name := range []string{"n1", "n2", "n3"} {
		c.start(t, name, t.TempDir())
	}
	return c
}

// The nodes have different clocks, and each has missed some events.
func TestQuery_PagesShowEachChangeOnce(t *testing.T) {
	c, began := three(t), time.Now()
	for k := range 200 {
		for n, name := range []string{"n1", "n2", "n3"} {
			if k%4 != n {
				c[name].addAt(began.Add(time.Duration(k+n*30)*time.Millisecond), event(api.EventExpired, "a", k))
			}
		}
	}
	for _, size := range []int{3, 50, 500} {
		got, addresses := c["n2"].all(t, api.EventQuery{Page: api.Page{Size: size}}), make(map[string]bool)
		for _, e := range got {
			addresses[e.Address] = true
		}
		require.Len(t, got, 200)
		require.Len(t, addresses, 200)
		require.True(t, slices.IsSortedFunc(got, func(a, b api.Event) int { return b.Time.Compare(a.Time) }))
	}
	c["n3"] = nil
	page, err := c["n1"].Query(t.Context(), api.EventQuery{Page: api.Page{Size: 500}}, naming.AllVisible())
	require.NoError(t, err)
	require.Equal(t, []string{"n3"}, page.Missing)
	require.Equal(t, 200, page.Total)
}

func TestQuery_JoinsTheRecordsOfNodes(t *testing.T) {
	c, began := three(t), time.Now().UTC()
	for k := range 3 { // n1 has missed the last occurrence and n2 the first; only n3 had the heartbeats
		for n, name := range []string{"n1", "n2", "n3"} {
			e := event(api.EventExpired, "a", 1)
			if e.ID = idOf(k); n == 2 {
				e.LastHeartbeat = began
			}
			if k != []int{2, 0, -1}[n] {
				c[name].addAt(began.Add(time.Duration(60*k+n)*time.Second), e)
			}
			if k < 2 {
				c[name].addAt(began.Add(time.Duration(60*k+n)*time.Second), api.Event{ID: idOf(k, name), Kind: api.EventNodeLost, Actor: "n4"})
			}
		}
	}
	got := c["n1"].all(t, api.EventQuery{})
	require.Len(t, got, 2)
	require.Equal(t, 3, got[0].Count)
	require.True(t, got[0].LastHeartbeat.Equal(began))
	require.Equal(t, api.EventNodeLost, got[1].Kind)
	require.Equal(t, 2, got[1].Count)
}

func TestQuery_Filters(t *testing.T) {
	c, began := three(t), time.Now()
	for k, e := range []api.Event{
		{Kind: api.EventExpired, Namespace: "public", Group: "DEFAULT_GROUP", Service: "a", Address: "127.0.0.1:80", Actor: "n1"},
		{Kind: api.EventDrained, Namespace: "public", Group: "g", Service: "a", Address: "127.0.0.11:80", Actor: "anna@127.0.0.9"},
		{Kind: api.EventDrained, Namespace: "test", Group: "g", Service: "ab", Address: "0:0::1:8080"},
		{Kind: api.EventNodeLeft},
	} {
		e.ID = formatID(uint64(k + 1))
		c["n2"].addAt(began.Add(time.Duration(k)*time.Second), e)
	}
	ids := func(q api.EventQuery, visible func(naming.ServiceKey) bool) (out string) {
		page, err := c["n1"].Query(t.Context(), q, naming.AllVisible().Narrow(visible))
		require.NoError(t, err)
		for _, e := range page.Items {
			out += e.ID
		}
		require.Len(t, out, page.Total)
		return out
	}
	for _, test := range []struct {
		q    api.EventQuery
		want string
	}{
		{api.EventQuery{}, "4321"},
		{api.EventQuery{ServiceName: api.ServiceName{Service: "a"}}, "1"},
		{api.EventQuery{ServiceName: api.ServiceName{Group: "g"}}, "32"},
		{api.EventQuery{ServiceName: api.ServiceName{Namespace: "public"}}, "21"},
		{api.EventQuery{Address: "127.0.0.1"}, "1"},
		{api.EventQuery{Address: "127.0.0.1:8"}, ""},
		{api.EventQuery{Address: "[::1]:8080"}, "3"},
		{api.EventQuery{Address: "::1:8080"}, "3"},
		{api.EventQuery{Address: "::1"}, "3"},
		{api.EventQuery{Kind: "expired, node-left"}, "41"},
		{api.EventQuery{Actor: "anna"}, "2"},
		{api.EventQuery{Since: began.Add(time.Second), Until: began.Add(2 * time.Second)}, "32"},
		{api.EventQuery{Since: began.AddDate(-900, 0, 0), Until: began.AddDate(900, 0, 0)}, "4321"},
	} {
		require.Equal(t, test.want, ids(test.q, nil), "%+v", test.q)
	}
	onlyG := func(k naming.ServiceKey) bool { return k.Group == "g" }
	require.Equal(t, "32", ids(api.EventQuery{}, onlyG))
	require.Empty(t, ids(api.EventQuery{ServiceName: api.ServiceName{Service: "a"}}, onlyG))
	require.Empty(t, ids(api.EventQuery{}, func(naming.ServiceKey) bool { return false }))
	page, err := c["n1"].Query(t.Context(), api.EventQuery{Page: api.Page{Size: 1}}, naming.VisibleIf(onlyG))
	require.NoError(t, err)
	require.Equal(t, 2, page.Total)

	for field, q := range map[string]api.EventQuery{
		"kind": {Kind: "gone"}, "address": {Address: "127.0.0.1:99999"}, "since": {Since: began, Until: began.Add(-1)},
		"size": {Page: api.Page{Size: 501}}, "after": {Page: api.Page{After: "x"}}, "namespace": {ServiceName: api.ServiceName{Namespace: "a b"}},
	} {
		_, err := c["n1"].Query(t.Context(), q, naming.AllVisible())
		require.ErrorContains(t, err, field)
	}
}

func TestQuery_Words_FindPartsOfVisibleNames(t *testing.T) {
	c := three(t)
	for n, name := range []string{"risk-service", "Risk-Secret", "orders"} {
		c["n2"].addAt(time.Now(), event(api.EventExpired, name, n))
	}
	c["n2"].NodeStarted("n2", 1)
	total := func(q api.EventQuery, visible func(naming.ServiceKey) bool) int {
		page, err := c["n1"].Query(t.Context(), q, naming.AllVisible().Narrow(visible))
		require.NoError(t, err)
		return page.Total
	}
	require.Equal(t, 2, total(api.EventQuery{Text: "RISK"}, nil))
	require.Equal(t, 1, total(api.EventQuery{Text: "service risk"}, nil))
	require.Equal(t, 1, total(api.EventQuery{Text: "risk"}, func(k naming.ServiceKey) bool { return k.Name != "Risk-Secret" }))
	require.Zero(t, total(api.EventQuery{ServiceName: api.ServiceName{Service: "risk"}}, nil))
}

func TestQuery_TextsOfPushesAndChecks_HaveMessages(t *testing.T) {
	n := alone(t)
	n.PushFailed(push.Failure{Service: key("a"), Client: push.Client{IP: "127.0.0.1", Agent: "sdk: 1"}})
	n.CheckNoticed(checks.Notice{
		Instance: checks.Instance{Service: key("a")}, State: api.CheckUnreachable, Result: "dial: no answer",
	})
	var events []api.Event
	require.Eventually(t, func() bool {
		events = n.all(t, api.EventQuery{})
		return len(events) == 2
	}, time.Minute, time.Millisecond)
	require.Equal(t, "the subscriber refused a push or did not acknowledge it; its agent is sdk: 1", events[1].Text)
	require.Equal(t, "an instance was never reached; it is shown as registered: dial: no answer", events[0].Text)
	for _, e := range events {
		require.Equal(t, e.Text, message.Text(e.TextMessage.Decode()))
	}
}
