package protocol

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// Pushes.

// Rule P1 of semantics.md.
func TestPush_WhatIsPushed(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		CreateService(t, n, s, nil)
		subs := []*Conn{Subscriber(t, n, s, ""), Subscriber(t, n, s, ""), Subscriber(t, n, s, "DEFAULT")}
		socket := ListenUDP(t, true)
		socket.Subscribe(t, n, s.Params())
		socket.Next(t, Soon)
		c := Connect(t, n.GRPCAddr())
		p := s.At("10.0.0.1", 1)
		first := func(check func(Host) bool) func(ServiceInfo) bool {
			return func(i ServiceInfo) bool {
				h, ok := i.Host("10.0.0.1:1")
				return ok && check(h)
			}
		}
		for i, step := range []struct {
			change func()
			want   func(ServiceInfo) bool
		}{
			{func() { Register(t, n, p) }, Has("10.0.0.1:1")},
			{func() { Register(t, n, p.With(Params{"weight": "2"})) }, first(func(h Host) bool { return h.Weight == 2 })},
			// Protected.
			{func() { Register(t, n, p.With(Params{"healthy": "false"})) }, first(func(h Host) bool { return h.Healthy })},
			{func() { Beat(t, n, p) }, first(func(h Host) bool { return h.Healthy })},
			{func() { Update(t, n, p.With(Params{"weight": "3"})) }, first(func(h Host) bool { return h.Weight == 3 })},
			{func() {
				Update(t, n, p.With(Params{"metadata": MetadataJSON(t, "a", "1")}))
			}, first(func(h Host) bool { return h.Metadata["a"] == "1" })},
			{func() { Update(t, n, p.With(Params{"enabled": "false"})) }, Has()},
			{func() { Update(t, n, p.With(Params{"enabled": "true"})) }, Has("10.0.0.1:1")},
			{func() { c.Register(t, s, Instance("10.0.0.2", 2)).OK(t) }, Has("10.0.0.1:1", "10.0.0.2:2")},
			{func() { c.Batch(t, s, Instance("10.0.0.2", 3)).OK(t) }, Has("10.0.0.1:1", "10.0.0.2:3")},
			{func() { c.Deregister(t, s, Instance("10.0.0.2", 3)).OK(t) }, Has("10.0.0.1:1")},
			{func() { Deregister(t, n, p) }, Has()},
		} {
			step.change()
			for _, sub := range subs {
				sub.PushUntil(t, Soon, func(i ServiceInfo) bool { return step.want(i) })
			}
			socket.Until(t, Soon, step.want)
			t.Logf("step %d", i)
		}

		// Settings that change no list are not pushed. Deviation: settings that do change
		// it may be (on Nacos they show only with the next push or query).
		Register(t, n, p.With(Params{"healthy": "false"}))
		Register(t, n, s.At("10.0.0.3", 3))
		for _, sub := range subs {
			sub.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.3:3"))
			sub.Collect(t, Secs(0.7))
		}
		require.False(t, List(t, n, s.Params()).Protected)
		RequireOK(t, n.Do(t, http.MethodPut, V1Service,
			s.Params().With(Params{"protectThreshold": "0.1", "metadata": MetadataJSON(t, "a", "b")})))
		subs[0].Quiet(t, Secs(1.5))
		RequireOK(t, n.Do(t, http.MethodPut, V1Service, s.Params().With(Params{"protectThreshold": "0.9"})))
		require.True(t, List(t, n, s.Params()).Protected)
		for _, info := range subs[0].Collect(t, Secs(1.5)) {
			require.True(t, info.Protected)
		}
		Register(t, n, s.At("10.0.0.4", 4))
		require.True(t, subs[0].NextPush(t, Soon).Protected)
	})
}

// Rule P1 of semantics.md.
func TestPush_HealthOfPersistentInstancesIsPushed(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		p := s.At("127.0.0.1", 9).With(Params{"ephemeral": "false"})
		sub := Subscriber(t, n, s, "")
		Register(t, n, p) // refused connections make it unhealthy
		sub.PushUntil(t, Secs(20), func(i ServiceInfo) bool { return len(i.Hosts) == 1 && !i.Hosts[0].Healthy })
		RequireHosts(t, n, s, "127.0.0.1:9") // still listed
		Deregister(t, n, p)
		sub.PushUntil(t, Soon, Has())
	})
}

// Deviation: the first change of a quiet service is pushed at once, not after
// 500 ms; those that follow are merged by their cost, which the tests of package push cover.
//
// Rule P2 of semantics.md.
func TestPush_LeadingEdgeAndMerging(t *testing.T) {
	t.Parallel()
	t.Run("at once", OnNode(func(t *testing.T, n *Node) {
		best := time.Hour
		for range 10 { // the best of several: the machine is shared
			s := NewService(t)
			sub := Subscriber(t, n, s, "")
			Pause(t, Secs(0.7)) // quiet
			began := time.Now()
			Register(t, n, s.At("10.0.0.1", 1))
			info, m := sub.NextPushMessage(t, Soon)
			require.Len(t, info.Hosts, 1)
			best = min(best, m.At.Sub(began))
		}
		require.Less(t, best, 250*time.Millisecond, "far below the 500 ms of Nacos")
	}))
	t.Run("ends with the last change", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		c := Connect(t, n.GRPCAddr())
		const changes = 200
		for weight := 1; weight <= changes; weight++ {
			c.Register(t, s, Instance("10.0.0.1", 1, Fields{"weight": weight})).OK(t)
		}
		sub.PushUntil(t, Soon, func(i ServiceInfo) bool {
			return len(i.Hosts) == 1 && i.Hosts[0].Weight == changes
		})
		sub.Quiet(t, Secs(1))
	}))
	t.Run("never starved", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		c := Connect(t, n.GRPCAddr())
		stop := make(chan struct{})
		done := make(chan struct{})
		go func() {
			defer close(done)
			for weight := 1; ; weight = weight%9000 + 1 {
				select {
				case <-stop:
					return
				default:
				}
				if _, err := c.TryRegister(s, Instance("10.0.0.1", 1, Fields{"weight": weight})); err != nil {
					return
				}
			}
		}()
		pushes := len(sub.Collect(t, Secs(4)))
		close(stop)
		<-done
		require.GreaterOrEqual(t, pushes, 4, "continuous change must not postpone pushes")
	}))
}

// Rule P3 of semantics.md.
func TestPush_FirstPushOfANewSubscription(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		Register(t, n, s.At("10.0.0.1", 1))
		old := Subscriber(t, n, s, "")
		old.Quiet(t, Secs(0.7))
		c := Connect(t, n.GRPCAddr())
		answer := c.Subscribe(t, s, "")
		require.Equal(t, []string{"10.0.0.1:1"}, answer.Addrs())
		first := c.NextPush(t, Soon)
		require.Equal(t, []string{"10.0.0.1:1"}, first.Addrs())
		require.GreaterOrEqual(t, first.LastRefTime, answer.LastRefTime)
		c.Subscribe(t, s, "") // repeated: answered, no push
		c.Quiet(t, Secs(1.5))
		old.Quiet(t, 100*time.Millisecond) // other subscribers get nothing

		socket := ListenUDP(t, true)
		require.Equal(t, []string{"10.0.0.1:1"}, socket.Subscribe(t, n, s.Params()).Addrs())
		require.Equal(t, []string{"10.0.0.1:1"}, socket.Next(t, Soon).Info.Addrs())
		socket.Subscribe(t, n, s.Params())
		socket.Quiet(t, Secs(1.5))
	})
}

// A change right after the subscription: the newest list is the last to arrive,
// over both roads.
//
// Rule P3 of semantics.md.
func TestPush_ChangeRightAfterSubscribing(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		for range 50 {
			s := NewService(t)
			Register(t, n, s.At("10.0.0.9", 9))
			socket, c := ListenUDP(t, true), Connect(t, n.GRPCAddr())
			socket.Subscribe(t, n, s.Params())
			answer := c.Subscribe(t, s, "")
			Register(t, n, s.At("10.0.0.1", 1))
			both := Has("10.0.0.1:1", "10.0.0.9:9")
			ref := answer.LastRefTime
			newer := func(i ServiceInfo) bool {
				require.GreaterOrEqual(t, i.LastRefTime, ref)
				ref = i.LastRefTime
				return both(i)
			}
			c.PushUntil(t, Soon, newer)
			ref = 0
			socket.Until(t, Soon, newer)
			for _, info := range c.Collect(t, 20*time.Millisecond) {
				require.True(t, both(info))
			}
			if d, more := socket.TryNext(t, 20*time.Millisecond); more {
				require.True(t, both(d.Info))
			}
			c.Close()
		}
	})
}

// Rule P4 of semantics.md.
func TestPush_MissingAckIsRepeated(t *testing.T) {
	t.Parallel()
	good := Fields{"resultCode": 200, "errorCode": 0, "success": true}
	t.Run("no answer", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		other := Subscriber(t, n, s, "")
		c := Connect(t, n.GRPCAddr(), WithoutAck())
		c.Subscribe(t, s, "")
		_, first := c.NextPushMessage(t, Soon)
		// The repetition carries the list of its own time.
		_, second := c.NextPushMessage(t, Secs(12))
		wait := second.At.Sub(first.At)
		require.GreaterOrEqual(t, wait, Secs(4.5))
		require.NotEqual(t, first.RequestID, second.RequestID)
		Register(t, n, s.At("10.0.0.1", 1))
		info, third := c.NextPushMessage(t, Secs(12))
		require.Equal(t, []string{"10.0.0.1:1"}, info.Addrs())
		c.Answer(t, third, good)
		for _, later := range c.Collect(t, Secs(8)) { // one may have been on its way
			require.Equal(t, []string{"10.0.0.1:1"}, later.Addrs())
		}
		other.PushUntil(t, Soon, Has("10.0.0.1:1")) // the others don't wait
		other.Quiet(t, 100*time.Millisecond)        // and get no repetitions
	}))
	t.Run("failure", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		c := Connect(t, n.GRPCAddr(), WithoutAck())
		c.Subscribe(t, s, "")
		for range 2 {
			_, m := c.NextPushMessage(t, Soon)
			c.Answer(t, m, Fields{"resultCode": 500, "errorCode": 500, "success": false})
		}
		info, m := c.NextPushMessage(t, Soon)
		require.Empty(t, info.Hosts)
		c.Answer(t, m, good)
		c.Quiet(t, Secs(7))
	}))
	t.Run("answer to another request", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		c := Connect(t, n.GRPCAddr(), WithoutAck())
		c.Subscribe(t, s, "")
		_, m := c.NextPushMessage(t, Soon)
		c.Send(t, "NotifySubscriberResponse", good.With(Fields{"requestId": m.RequestID + "0"}))
		c.NextPush(t, Secs(12))
	}))
	t.Run("answer of Go", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		c := Connect(t, n.GRPCAddr(), WithAnswer(Fields{"resultCode": 200, "errorCode": 0, "success": false, "message": ""}))
		c.Subscribe(t, s, "")
		c.NextPush(t, Soon)
		c.Quiet(t, Secs(7)) // resultCode decides, not success
	}))
	t.Run("closed", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		c := Connect(t, n.GRPCAddr(), WithoutAck())
		c.Subscribe(t, s, "")
		c.NextPush(t, Soon)
		c.Close()
		Eventually(t, Soon, func() error {
			if subs := subscribersOf(t, n, s); len(subs) > 0 {
				return fmt.Errorf("subscribers %v", subs)
			}
			return nil
		})
	}))
}

// Rule P5 of semantics.md.
func TestPush_ContentOfAPush(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		CreateService(t, n, s, Params{"protectThreshold": "0.3"})
		all := Subscriber(t, n, s, "")
		one := Subscriber(t, n, s, "c1")
		pair := Subscriber(t, n, s, "c2,c1")
		Register(t, n, s.At("10.0.0.1", 1).With(Params{"clusterName": "c1", "metadata": MetadataJSON(t, "a", "1")}))
		Register(t, n, s.At("10.0.0.1", 2).With(Params{"clusterName": "c2", "healthy": "false"}))
		Register(t, n, s.At("10.0.0.1", 3).With(Params{"clusterName": "c3", "weight": "0"}))
		Register(t, n, s.At("10.0.0.1", 4).With(Params{"clusterName": "c1", "enabled": "false"}))
		Register(t, n, s.At("10.0.0.1", 5).With(Params{"clusterName": "c1", "healthy": "false"}))

		info := all.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.1:2", "10.0.0.1:3", "10.0.0.1:5"))
		require.Equal(t, s.Name, info.Name)
		require.Equal(t, "DEFAULT_GROUP", info.GroupName)
		require.Empty(t, info.Clusters)
		require.Equal(t, int64(10000), info.CacheMillis)
		require.WithinDuration(t, time.Now(), time.UnixMilli(info.LastRefTime), time.Minute)
		require.False(t, info.Protected)
		h, _ := info.Host("10.0.0.1:2")
		require.False(t, h.Healthy, "unhealthy ones are pushed")
		for _, key := range []string{"name", "groupName", "clusters", "cacheMillis", "hosts", "lastRefTime", "checksum", "reachProtectionThreshold"} {
			require.Contains(t, info.Raw, key)
			require.NotEqual(t, "null", string(info.Raw[key]), key)
		}
		for _, h := range info.Hosts {
			for _, key := range []string{"instanceId", "ip", "port", "weight", "healthy", "enabled", "ephemeral", "clusterName", "serviceName", "metadata"} {
				require.Contains(t, h.Raw, key)
				require.NotEqual(t, "null", string(h.Raw[key]), key)
			}
		}

		info = one.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.1:5"))
		require.Equal(t, "c1", info.Clusters, "the subscriber's own text")
		require.False(t, info.Protected, "1/2 > 0.3")
		info = pair.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.1:2", "10.0.0.1:5"))
		require.Equal(t, "c2,c1", info.Clusters)

		Update(t, n, s.At("10.0.0.1", 1).With(Params{"clusterName": "c1", "enabled": "false"}))
		info = one.PushUntil(t, Soon, Has("10.0.0.1:5"))
		require.True(t, info.Protected, "0/1 <= 0.3")
		require.True(t, info.Hosts[0].Healthy)

		// The message around it.
		Register(t, n, s.At("10.0.0.1", 6))
		_, m := all.NextPushMessage(t, Soon)
		require.Equal(t, "NotifySubscriberRequest", m.Type)
		_, err := strconv.ParseUint(m.RequestID, 10, 64)
		require.NoError(t, err, "requestId is a text of digits")
		require.Contains(t, string(m.Body), `"headers":{}`)
	})
}

// Rule P5 of semantics.md.
func TestPush_ContentOfADatagram(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		CreateService(t, n, s, Params{"protectThreshold": "0.9"})
		all, healthyOnly, one := ListenUDP(t, true), ListenUDP(t, true), ListenUDP(t, true)
		all.Subscribe(t, n, s.Params())
		healthyOnly.Subscribe(t, n, s.Params().With(Params{"healthyOnly": "true"}))
		one.Subscribe(t, n, s.Params().With(Params{"clusters": "c1"}))
		Register(t, n, s.At("10.0.0.1", 1).With(Params{"enabled": "false"}))
		Register(t, n, s.At("10.0.0.1", 2).With(Params{"healthy": "false"}))
		Register(t, n, s.At("10.0.0.1", 3).With(Params{"clusterName": "c1"}))
		for _, socket := range []*UDP{all, healthyOnly} {
			d := socket.Until(t, Soon, Has("10.0.0.1:2", "10.0.0.1:3"))
			require.Equal(t, "DEFAULT_GROUP@@"+s.Name, d.Info.Name)
			require.NotContains(t, d.Info.Raw, "groupName")
			require.False(t, d.Info.Protected, "a datagram never says so")
			for _, h := range d.Info.Hosts {
				require.True(t, h.Healthy, "though it shows it")
			}
		}
		require.Equal(t, "c1", one.Until(t, Soon, Has("10.0.0.1:3")).Info.Clusters)
	})
}

// Rule P6 of semantics.md.
func TestPush_CompleteListAndEmptyList(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		socket := ListenUDP(t, true)
		socket.Subscribe(t, n, s.Params())
		socket.Next(t, Soon)
		var want []string
		for port := 1; port <= 5; port++ {
			Register(t, n, s.At("10.0.0.1", port))
			want = append(want, fmt.Sprintf("10.0.0.1:%d", port))
			sub.PushUntil(t, Soon, Has(want...))
			socket.Until(t, Soon, Has(want...))
		}
		for port := 1; port <= 5; port++ {
			Deregister(t, n, s.At("10.0.0.1", port))
			want = want[1:]
			sub.PushUntil(t, Soon, Has(want...))
			d := socket.Until(t, Soon, Has(want...))
			require.NotEqual(t, "null", string(d.Info.Raw["hosts"]))
		}
	})
}

// Rule P7 of semantics.md.
func TestPush_LastRefTimeGoesUp(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		c := Connect(t, n.GRPCAddr())
		ref := c.Subscribe(t, s, "").LastRefTime
		for i := range 20 {
			Register(t, n, s.At("10.0.0.1", i))
			info := c.PushUntil(t, Soon, func(info ServiceInfo) bool {
				if i == 0 && info.LastRefTime == ref { // the first push is due, and nothing has changed
					require.Empty(t, info.Hosts)
					return false
				}
				// Clients ignore lists that are not newer than their own.
				require.Greater(t, info.LastRefTime, ref)
				ref = info.LastRefTime
				return true
			})
			answer := c.List(t, s, "", false)
			require.GreaterOrEqual(t, answer.LastRefTime, info.LastRefTime)
		}
	})
}

// Answers to queries and subscriptions go into the same cache of a client as
// pushes, in any order: a list with newer content has the larger lastRefTime,
// whichever road it came by, and equal times mean equal content.
//
// Rule P7 of semantics.md.
func TestPush_AnswersAndPushesAgree(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		const last = 400
		publisher := Connect(t, n.GRPCAddr())
		var conns []*Conn
		for range 3 {
			conns = append(conns, Connect(t, n.GRPCAddr()))
		}
		done := make(chan error, 1)
		go func() {
			for weight := 1; weight <= last; weight++ {
				if reply, err := publisher.TryRegister(s, Instance("10.0.0.1", 1, Fields{"weight": weight})); err != nil || reply.ErrorCode != 0 {
					done <- fmt.Errorf("register: %w %s", err, reply.Body)
					return
				}
			}
			done <- nil
		}()
		type seen struct {
			ref    int64
			weight float64
		}
		var all []seen
		note := func(info ServiceInfo) {
			weight := 0.0
			if len(info.Hosts) > 0 {
				weight = info.Hosts[0].Weight
			}
			all = append(all, seen{info.LastRefTime, weight})
		}
		for running := true; running; {
			select {
			case err := <-done:
				require.NoError(t, err)
				running = false
			default:
			}
			for _, c := range conns {
				note(c.Subscribe(t, s, ""))
				note(c.List(t, s, "", false))
				note(List(t, n, s.Params()))
				c.Unsubscribe(t, s, "")
			}
		}
		for _, c := range conns {
			note(c.Subscribe(t, s, ""))
			for _, info := range c.Collect(t, Secs(1)) {
				note(info)
			}
		}
		slices.SortStableFunc(all, func(a, b seen) int {
			return cmp.Or(cmp.Compare(a.ref, b.ref), cmp.Compare(a.weight, b.weight))
		})
		for i := 1; i < len(all); i++ {
			require.LessOrEqual(t, all[i-1].weight, all[i].weight, "at %d", all[i].ref)
			if all[i-1].ref == all[i].ref {
				require.InDelta(t, all[i-1].weight, all[i].weight, 0, "one time, two lists: %d", all[i].ref)
			}
		}
		require.InDelta(t, last, all[len(all)-1].weight, 0)
	})
}

// Deviation: on Nacos the later subscription replaces the earlier (cases.md C117).
//
// Rule P8 of semantics.md.
func TestPush_SubscriptionsWithOtherClustersLiveTogether(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		c := Connect(t, n.GRPCAddr())
		for _, clusters := range []string{"c1", "c2"} {
			c.Subscribe(t, s, clusters)
			c.PushUntil(t, Soon, func(i ServiceInfo) bool { return i.Clusters == clusters })
		}
		for port, clusters := range []string{"c1", "c2", "c1", "c2"} {
			Register(t, n, s.At("10.0.0.1", port).With(Params{"clusterName": clusters}))
			c.PushUntil(t, Soon, func(i ServiceInfo) bool {
				_, ok := i.Host(fmt.Sprintf("10.0.0.1:%d", port))
				return ok && i.Clusters == clusters
			})
		}
	})
}

// Rule P9 of semantics.md.
func TestPush_PushSwitchHoldsPushes(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t) // its switches are changed
		set := func(value string) {
			RequireOK(t, n.Query(t, http.MethodPut, V1Switches, Params{"entry": "pushEnabled", "value": value}))
		}
		s := NewService(t)
		sub := Subscriber(t, n, s, "")
		set("false")
		Register(t, n, s.At("10.0.0.1", 1))
		Register(t, n, s.At("10.0.0.1", 2))
		late := ListenUDP(t, true)
		require.Len(t, late.Subscribe(t, n, s.Params()).Hosts, 2, "lists are answered")
		sub.Quiet(t, Secs(2))
		set("true")
		require.Equal(t, []string{"10.0.0.1:1", "10.0.0.1:2"}, sub.NextPush(t, Soon).Addrs(), "what was held goes out")
		Register(t, n, s.At("10.0.0.1", 3))
		sub.PushUntil(t, Soon, Has("10.0.0.1:1", "10.0.0.1:2", "10.0.0.1:3"))
		late.Quiet(t, Secs(1)) // a list call meanwhile subscribed nothing
	})
}

// Rule P11 of semantics.md.
func TestPush_UnsubscribedGetsNothing(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		other := NewService(t)
		c := Subscriber(t, n, s, "")
		c.Subscribe(t, other, "")
		c.NextPush(t, Soon)
		Register(t, n, s.At("10.0.0.1", 1))
		c.PushUntil(t, Soon, Has("10.0.0.1:1"))
		require.Equal(t, []string{"10.0.0.1:1"}, c.Unsubscribe(t, s, "").Addrs(), "the answer has the list")
		c.Collect(t, Secs(0.7)) // one that was in flight
		Register(t, n, s.At("10.0.0.1", 2))
		c.Quiet(t, Secs(1.5))
		require.Empty(t, subscribersOf(t, n, s))
		Register(t, n, other.At("10.0.0.1", 3))
		require.Equal(t, other.Name, c.NextPush(t, Soon).Name, "other subscriptions stay")
		c.Unsubscribe(t, s, "") // unsubscribing twice is no error
		require.Len(t, c.Subscribe(t, s, "").Hosts, 2)
		require.Len(t, c.NextPush(t, Soon).Hosts, 2)
	})
}

// Rule P12 of semantics.md.
func TestPush_DatagramForm(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		s := NewService(t)
		socket := ListenUDP(t, false)
		socket.Subscribe(t, n, s.Params())
		d := socket.Next(t, Soon)
		require.Equal(t, "dom", d.Type)
		require.False(t, d.Gzip)
		require.Positive(t, d.LastRefTime)
		require.Less(t, d.LastRefTime, int64(1)<<53, "Node reads it as a double")
		require.Less(t, len(d.Text), 1024)
		socket.Ack(t, d, `"`+strconv.FormatInt(d.LastRefTime, 10)+`"`)

		socket.AutoAck = true
		for port := 1; port <= 40; port++ {
			Register(t, n, s.At("10.0.0.1", port))
		}
		d = socket.Until(t, Soon, func(i ServiceInfo) bool { return len(i.Hosts) == 40 })
		require.True(t, d.Gzip, "from 1 KB of text on")
		require.Greater(t, len(d.Text), 1024)
		require.Less(t, len(d.Wire), 4024, "Go 1.x reads no more")
	})
}

// Rule P12 of semantics.md.
func TestPush_AckAndOneRepetition(t *testing.T) {
	t.Parallel()
	number := func(d Datagram) string { return strconv.FormatInt(d.LastRefTime, 10) }
	for name, ack := range map[string]func(*testing.T, *UDP, Datagram){
		"text":   func(t *testing.T, u *UDP, d Datagram) { t.Helper(); u.Ack(t, d, `"`+number(d)+`"`) },
		"number": func(t *testing.T, u *UDP, d Datagram) { t.Helper(); u.Ack(t, d, number(d)) },
	} {
		t.Run("acknowledged by "+name, OnNode(func(t *testing.T, n *Node) {
			s := NewService(t)
			socket := ListenUDP(t, false)
			socket.Subscribe(t, n, s.Params())
			ack(t, socket, socket.Next(t, Soon))
			socket.Quiet(t, Secs(12))
		}))
	}
	for name, ack := range map[string]func(*testing.T, *UDP, Datagram){
		"nothing":        func(*testing.T, *UDP, Datagram) {},
		"another number": func(t *testing.T, u *UDP, d Datagram) { t.Helper(); u.Ack(t, d, `"1"`) },
		"garbage": func(t *testing.T, u *UDP, d Datagram) {
			t.Helper()
			for _, text := range []string{"garbage", "", "{}", `{"type":"push-ack"}`, `{"type":"push-ack","lastRefTime":{}}`, strings.Repeat("x", 60_000)} {
				u.Send(t, d, text)
			}
		},
	} {
		t.Run("not acknowledged by "+name, OnNode(func(t *testing.T, n *Node) {
			s := NewService(t)
			socket := ListenUDP(t, false)
			socket.Subscribe(t, n, s.Params())
			first := socket.Next(t, Soon)
			ack(t, socket, first)
			again := socket.Next(t, Secs(14))
			require.GreaterOrEqual(t, again.At.Sub(first.At), Secs(9))
			require.Equal(t, first.LastRefTime, again.LastRefTime)
			require.Equal(t, first.Text, again.Text)
			socket.Quiet(t, Secs(12)) // two in all
		}))
	}
}

// Rule P12 of semantics.md.
func TestPush_AgentsThatArePushedTo(t *testing.T) {
	t.Parallel()
	for _, agent := range []string{
		"Nacos-Java-Client:v1.4.2", "Nacos-Java-Client:v1.0.0", "Nacos-Go-Client:v1.1.4", "Nacos-C-Client:v1.0.12",
		"vip-client4cpp:v1.0.12", "Nacos-DNS:v0.4.3", "Nacos-CSharp-Client:v0.9.0",
	} {
		t.Run(agent, OnNode(func(t *testing.T, n *Node) {
			s := NewService(t)
			socket := ListenUDP(t, true)
			socket.Subscribe(t, n, s.Params(), WithHeader("User-Agent", agent))
			socket.Next(t, Soon)
			Register(t, n, s.At("10.0.0.1", 1))
			socket.Until(t, Soon, Has("10.0.0.1:1"))
		}))
	}
	t.Run("Client-Version without User-Agent", OnNode(func(t *testing.T, n *Node) {
		s := NewService(t)
		socket := ListenUDP(t, true)
		// An empty value keeps Go from sending a User-Agent.
		socket.Subscribe(t, n, s.Params(), WithHeader("User-Agent", ""), WithHeader("Client-Version", PushAgent))
		socket.Next(t, Soon)
	}))
	for name, p := range map[string]Params{"port 0": {"udpPort": "0"}, "no port": {"udpPort": ""}} {
		t.Run(name, OnNode(func(t *testing.T, n *Node) {
			s := NewService(t)
			socket := ListenUDP(t, true)
			socket.Subscribe(t, n, s.Params().With(p))
			Register(t, n, s.At("10.0.0.1", 1))
			socket.Quiet(t, Secs(1))
			require.Empty(t, subscribersOf(t, n, s))
		}))
	}
}

// Rule P12 of semantics.md.
func TestPush_TwoServicesOnOneSocket(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		n := StartNode(t)
		a := NewService(t)
		b := NewService(t)
		socket := ListenUDP(t, true)
		socket.Subscribe(t, n, a.Params())
		socket.Next(t, Soon)
		socket.Subscribe(t, n, b.Params())
		socket.Next(t, Soon)
		Register(t, n, a.At("10.0.0.1", 1))
		require.Equal(t, "DEFAULT_GROUP@@"+a.Name, socket.Next(t, Soon).Info.Name)
		Connect(t, n.GRPCAddr()).Register(t, b, Instance("10.0.0.2", 2)).OK(t) // of any publisher
		require.Equal(t, "DEFAULT_GROUP@@"+b.Name, socket.Next(t, Soon).Info.Name)
		require.Equal(t, []string{"127.0.0.1:" + socket.Port()}, subscribersOf(t, n, a))
	})
}
