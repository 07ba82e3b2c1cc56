package grpcapi

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// told is a message of a fuzzy watch.
type told struct {
	typ       string
	RequestID string `json:"requestId"`
	SyncType  string
	Pattern   string `json:"groupKeyPattern"`
	Contexts  []struct {
		ServiceKey, GroupKey, ChangedType string
	}
	TotalBatch, CurrentBatch int
	ServiceKey, ChangedType  string
	GroupKey, ChangeType     string
}

// notices returns the messages of fuzzy watches since its last call, and acknowledges them
// if ack is true.
func (c *client) notices(t *testing.T, ack bool) []told {
	t.Helper()
	var out []told
	for _, p := range c.messages() {
		n := told{typ: p.Type}
		require.NoError(t, json.Unmarshal(p.JSON(), &n))
		require.Equal(t, "10.0.0.1", p.ClientIP)
		if out = append(out, n); ack {
			c.say(t, "NamingFuzzyWatchChangeNotifyResponse", `{"resultCode":200,"errorCode":0,"requestId":"`+n.RequestID+`","success":true}`)
		}
	}
	pass(0)
	return out
}

// words abbreviates notices: "init 1/2 a+ b+", "finish 1/1", "a-".
func words(notices []told) (out []string) {
	sign := map[string]string{
		"ADD_SERVICE": "+", "DELETE_SERVICE": "-", "ADD_CONFIG": " +", "CONFIG_CHANGED": " +", "DELETE_CONFIG": " -",
	}
	kinds := map[string]string{wire.FuzzyInit: "init", wire.FuzzyDiff: "diff", wire.FuzzyFinish: "finish"}
	for _, n := range notices {
		if n.typ == wire.TypeFuzzyChange || n.typ == wire.TypeConfigFuzzyChange {
			out = append(out, n.ServiceKey+n.GroupKey+sign[n.ChangedType+n.ChangeType])
			continue
		}
		w := fmt.Sprintf("%s %d/%d", kinds[n.SyncType], n.CurrentBatch, n.TotalBatch)
		for _, c := range n.Contexts {
			w += " " + c.ServiceKey + c.GroupKey + sign[c.ChangedType]
		}
		out = append(out, w)
	}
	return out
}

func (c *client) fuzzy(t *testing.T, typ, pattern, more string) string {
	t.Helper()
	return c.call(t, "NamingFuzzyWatchRequest", `{"namespace":"public","groupKeyPattern":"`+pattern+`","watchType":"`+typ+`"`+more+`}`)
}

// The engine's default times.
const (
	first = 30 * ms
	ack   = 5 * time.Second
)

const (
	fuzzyOK  = `NamingFuzzyWatchResponse {"resultCode":200,"errorCode":0,"success":true}`
	starting = `,"initializing":true,"receivedGroupKeys":[]`
)

func limits(patterns, matches int) func(*Config) {
	return func(c *Config) { c.FuzzyPatterns, c.FuzzyMatches, c.Idle = patterns, matches, time.Hour }
}

// change gives services an instance, or takes it away.
func (n *node) change(t *testing.T, there bool, services ...naming.ServiceKey) {
	t.Helper()
	for _, svc := range services {
		if there {
			n.set(t, svc, host("10.0.0.1"))
		} else {
			n.set(t, svc)
		}
	}
	pass(0)
}

func TestFuzzy_FirstRoundThenChanges(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.change(t, true, service("a"), service("b"), service("other"))
		c := n.join(t)
		require.Equal(t, fuzzyOK, c.fuzzy(t, "WATCH", "public>>g>>?", starting))
		require.Equal(t, fuzzyOK, c.fuzzy(t, "WATCH", "public>>g*>>*b*", starting))
		require.Empty(t, c.notices(t, true), "not before the answer")
		pass(first)
		require.ElementsMatch(t, []string{"finish 1/1", "init 1/1 public@@g@@b+"}, words(c.notices(t, true)), "nothing is named ?")
		require.Equal(t, []string{"finish 1/1"}, words(c.notices(t, true)))

		n.change(t, true, service("bc"), service("x"))
		n.change(t, false, service("b"))
		require.Equal(t, []string{"public@@g@@bc+", "public@@g@@b-"}, words(c.notices(t, true)))
		n.change(t, true, service("bc"))
		pass(time.Minute)
		require.Empty(t, c.notices(t, true), "it is there already")

		require.Equal(t, fuzzyOK, c.fuzzy(t, "CANCEL_WATCH", "public>>g*>>*b*", ""))
		require.Equal(t, fuzzyOK, c.fuzzy(t, "CANCEL_WATCH", "public>>g*>>*b*", ""))
		n.change(t, false, service("bc"))
		pass(time.Minute)
		require.Empty(t, c.notices(t, true))
	}, limits(20, 500))
}

func TestFuzzy_RepeatsMessagesThatAreNotAcknowledged(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.change(t, true, service("a"))
		c := n.join(t)
		c.fuzzy(t, "WATCH", "public>>g>>*", starting)
		pass(first)
		require.Equal(t, []string{"init 1/1 public@@g@@a+"}, words(c.notices(t, false)))
		pass(ack - ms)
		require.Empty(t, c.notices(t, false))
		pass(ms)
		require.Equal(t, []string{"init 1/1 public@@g@@a+"}, words(c.notices(t, true)))
		require.Equal(t, []string{"finish 1/1"}, words(c.notices(t, true)))

		n.change(t, true, service("b"))
		require.Equal(t, []string{"public@@g@@b+"}, words(c.notices(t, false)))
		pass(ack)
		require.Equal(t, []string{"public@@g@@b+"}, words(c.notices(t, false)))
		n.change(t, false, service("b"))
		require.Equal(t, []string{"public@@g@@b-"}, words(c.notices(t, true)))
		pass(time.Minute)
		require.Empty(t, c.notices(t, true), "a newer message replaces the repeat")
	}, limits(20, 500))
}

func TestFuzzy_Batches(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		for k := range 23 {
			n.change(t, true, service(fmt.Sprintf("s%02d", k)))
		}
		c := n.join(t)
		c.fuzzy(t, "WATCH", "public>>g>>s*", starting)
		pass(first)
		got := c.notices(t, true)
		require.Len(t, got, 3)
		for k, want := range []int{10, 10, 3} {
			require.Len(t, got[k].Contexts, want)
			require.Equal(t, []int{3, k + 1}, []int{got[k].TotalBatch, got[k].CurrentBatch})
		}
		require.Equal(t, []string{"finish 1/1"}, words(c.notices(t, true)), "once all are acknowledged")
	}, limits(20, 500))
}

func TestFuzzy_ReconnectedClientGetsTheDifference(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.change(t, true, service("a"), service("b"))
		c := n.join(t)
		c.fuzzy(t, "WATCH", "public>>g>>*", `,"initializing":false,"receivedGroupKeys":["public@@g@@a","public@@g@@gone","other@@g@@x","nonsense"]`)
		pass(first)
		require.Equal(t, []string{"diff 1/1 public@@g@@b+", "public@@g@@gone-"}, words(c.notices(t, true)))
		n.change(t, false, service("a"))
		require.Equal(t, []string{"public@@g@@a-"}, words(c.notices(t, true)), "what it had counts as told")
		pass(time.Minute)
		require.Empty(t, c.notices(t, true))
	}, limits(20, 500))
}

func TestFuzzy_InterruptedFirstRoundEndsWithoutWhatHasGone(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.change(t, true, service("a"), service("b"))
		c := n.join(t)
		c.fuzzy(t, "WATCH", "public>>g>>*", `,"initializing":true,"receivedGroupKeys":["public@@g@@a","public@@g@@gone"]`)
		pass(first)
		require.Equal(t, []string{"init 1/1 public@@g@@b+", "public@@g@@gone-"}, words(c.notices(t, true)))
		require.Equal(t, []string{"finish 1/1"}, words(c.notices(t, true)))
	}, limits(20, 500))
}

func TestFuzzy_FirstRoundWaitsForItsRemovals(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.join(t)
		c.fuzzy(t, "WATCH", "public>>g>>*", `,"initializing":true,"receivedGroupKeys":["public@@g@@a","public@@g@@b"]`)
		pass(first)
		require.Equal(t, []string{"public@@g@@a-", "public@@g@@b-"}, words(c.notices(t, false)))
		n.change(t, true, service("b"))
		require.Equal(t, []string{"public@@g@@b+"}, words(c.notices(t, true)))
		pass(ack)
		require.Equal(t, []string{"public@@g@@a-"}, words(c.notices(t, true)), "b has returned")
		require.Equal(t, []string{"finish 1/1"}, words(c.notices(t, true)))
		pass(time.Minute)
		require.Empty(t, c.notices(t, true))
	}, limits(20, 500))
}

func TestFuzzy_EachRemovalIsAChange(t *testing.T) {
	for _, pattern := range []string{"g>>*", "g>>a*", "g>>*z", "g>>*b*", "g>>abz", "*>>**z", "g*>>**"} {
		bubble(t, func(t *testing.T, n *node) {
			c := n.join(t)
			require.Equal(t, fuzzyOK, c.fuzzy(t, "WATCH", "public>>"+pattern, `,"receivedGroupKeys":["public@@g@@abz"]`))
			pass(first)
			require.Equal(t, []string{"public@@g@@abz-"}, words(c.notices(t, true)), pattern)
			n.change(t, true, service("abz"))
			require.Equal(t, []string{"public@@g@@abz+"}, words(c.notices(t, true)), pattern)
			n.change(t, false, service("abz"))
			require.Equal(t, []string{"public@@g@@abz-"}, words(c.notices(t, true)), pattern)
			pass(time.Minute)
			require.Empty(t, c.notices(t, true), pattern)
		}, limits(20, 500))
	}
}

func TestFuzzy_RefusesPatternsWhoseRemovalsJavaDrops(t *testing.T) {
	const inner, all = "use * only at the start or end", `fuzzyWatch(\"*\", GROUP, watcher)`
	fixes := map[string]string{"g>>a*z": inner, "g>>*a*z*": inner, "g*g>>*": inner, "g>>.*": all, ".*>>a*": all}
	bubble(t, func(t *testing.T, n *node) {
		c := n.join(t)
		for pattern, fix := range fixes {
			pattern = "public>>" + pattern
			got := c.fuzzy(t, "WATCH", pattern, starting)
			require.Contains(t, got, `NamingFuzzyWatchResponse {"resultCode":500,"errorCode":400`)
			require.Contains(t, got, pattern)
			require.Contains(t, got, fix)
		}
		pass(first)
		n.change(t, true, service("abz"))
		require.Empty(t, c.messages())
		for pattern := range fixes {
			require.Equal(t, fuzzyOK, c.fuzzy(t, "CANCEL_WATCH", "public>>"+pattern, ""), "the SDK repeats a refusal")
		}
	}, limits(20, 500))
}

func TestFuzzy_Limits(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		const many = `NamingFuzzyWatchResponse {"resultCode":500,"errorCode":50310,"message":"fuzzy watch pattern over limit","success":false}`
		c, other := n.join(t), n.join(t)
		require.Equal(t, fuzzyOK, c.fuzzy(t, "WATCH", "public>>g>>1", starting))
		require.Equal(t, fuzzyOK, other.fuzzy(t, "WATCH", "public>>g>>2", starting))
		require.Equal(t, many, c.fuzzy(t, "WATCH", "public>>g>>3", starting))
		require.Equal(t, fuzzyOK, c.fuzzy(t, "WATCH", "public>>g>>2", starting), "one that is watched already is no other one")
		require.NoError(t, other.Close())
		pass(0)
		require.Equal(t, many, c.fuzzy(t, "WATCH", "public>>g>>3", starting))
		c.fuzzy(t, "CANCEL_WATCH", "public>>g>>2", "")
		require.Equal(t, fuzzyOK, c.fuzzy(t, "WATCH", "public>>g>>3", starting))
		c.fuzzy(t, "CANCEL_WATCH", "public>>g>>3", "")

		n.change(t, true, service("a"), service("b"), service("c"))
		require.Equal(t, `NamingFuzzyWatchResponse {"resultCode":500,"errorCode":50311,"message":"fuzzy watch pattern matched count over limit","success":false}`, c.fuzzy(t, "WATCH", "public>>g>>*", starting))
		pass(first)
		c.notices(t, true)
		require.Equal(t, []string{"finish 1/1"}, words(c.notices(t, true)), "it watches as many as it may")
		n.change(t, true, service("d"))
		require.Empty(t, c.notices(t, true))
		n.change(t, false, service("a"))
		require.Equal(t, []string{"public@@g@@a-", "public@@g@@c+"}, words(c.notices(t, true)))
	}, limits(2, 2))
}

func TestFuzzy_Refused(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.join(t)
		for _, pattern := range []string{"", "x", "a>>b", "a>>b>>", ">>b>>c", "a>>b>>c>>d"} {
			require.Contains(t, c.fuzzy(t, "WATCH", pattern, starting), `"errorCode":400,"message":"Param 'groupKeyPattern' is illegal`, pattern)
		}
		require.Contains(t, c.fuzzy(t, "other", "public>>g>>*", ""), `"errorCode":400,"message":"Unsupported request type other"`)
		pass(time.Minute)
		require.Empty(t, c.messages())
	}, limits(20, 500))
}

func TestReset(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinWith(t, javaSDK, "naming")
		id := c.id(t)
		require.False(t, n.Reset("other", "10.0.0.5", 8848))
		require.True(t, n.Reset(id, "10.0.0.5", 8848))
		require.True(t, n.Reset(id, "", 0))
		pass(0)
		got := c.messages()
		require.Len(t, got, 2)
		require.JSONEq(t, `{"headers":{},"requestId":"1","serverIp":"10.0.0.5","serverPort":"8848","connectionId":"`+id+`","module":"internal"}`, string(got[0].JSON()))
		require.JSONEq(t, `{"headers":{},"requestId":"2","module":"internal"}`, string(got[1].JSON()))
		require.Equal(t, healthy, c.call(t, "HealthCheckRequest", "{}"), "the client decides when it goes")

		n.join(t)
		require.Len(t, n.ConnectionList(), 2)
		require.Equal(t, 1, n.Shed(1, "10.0.0.5", 8848))
		require.Zero(t, n.Shed(2, "10.0.0.5", 8848))
	})
}

func TestConnectionLimits(t *testing.T) {
	setup := func(t *testing.T, n *node, ip string) *client {
		t.Helper()
		c := n.dial(t)
		c.open(t)
		require.NoError(t, c.stream.SendMsg(&wire.Payload{Type: "ConnectionSetupRequest", ClientIP: ip, Body: [][]byte{[]byte(namingSetup)}}))
		pass(closeGrace)
		return c
	}
	bubble(t, func(t *testing.T, n *node) {
		a := setup(t, n, "10.1.0.1")
		b := setup(t, n, "10.1.0.1")
		require.True(t, a.alive())
		require.NoError(t, a.ended())
		require.Error(t, b.ended(), "one of an address")
		c, d := setup(t, n, "10.1.0.2"), setup(t, n, "10.1.0.3")
		require.NoError(t, c.ended())
		require.Error(t, d.ended(), "two in all")
		require.NoError(t, a.Close())
		pass(0)
		require.NoError(t, setup(t, n, "10.1.0.1").ended(), "there is room again")
	}, func(cfg *Config) { cfg.MaxConnections, cfg.MaxConnectionsPerIP = 2, 1 })
}
