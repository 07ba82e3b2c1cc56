package grpcapi

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/push"
)

const (
	javaAgent   = "Nacos-Java-Client:v2.5.1"
	goAgent     = "Nacos-Go-Client:v2.2.7"
	pythonAgent = "Nacos-Python-Client:v3.2.0"
	rustAgent   = "Nacos-Rust-Client:0.8.3"
)

// subscribe subscribes to the service s, and lets no time pass. The channel gets the list of the answer.
func (c *client) subscribe(t *testing.T) <-chan gjson.Result {
	t.Helper()
	list := make(chan gjson.Result, 1)
	body := named("s") + `,"subscribe":true}`
	go func() {
		defer close(list)
		request, answer := &wire.Payload{Type: wire.TypeSubscribeService, Body: [][]byte{[]byte(body)}}, new(wire.Payload)
		if c.Invoke(t.Context(), "/Request/request", request, answer) == nil {
			list <- gjson.GetBytes(answer.JSON(), "serviceInfo")
		}
	}()
	pass(0)
	return list
}

// acceptPush acknowledges the only new message, and returns its list.
func (c *client) acceptPush(t *testing.T) gjson.Result {
	t.Helper()
	pass(0)
	got := c.messages()
	require.Len(t, got, 1)
	p := gjson.ParseBytes(got[0].JSON())
	c.say(t, "NotifySubscriberResponse", `{"resultCode":200,"requestId":`+p.Get("requestId").Raw+`}`)
	pass(0)
	return p.Get("serviceInfo")
}

func (n *node) progress(ip string) push.Progress {
	return n.engine.Progress(service("s"), func(i *naming.Registration) bool { return i.IP == ip })[0]
}

func TestSubscribe_JavaCanStoreOnlyPushes(t *testing.T) {
	for _, hosts := range [][]*naming.Registration{nil, {host("10.0.0.5")}, large()} {
		bubble(t, func(t *testing.T, n *node) {
			n.set(t, service("s"), hosts...)
			c := n.connectAs(t, javaAgent)
			first, beforeAck := c.subscribe(t), c.subscribe(t)
			require.Len(t, first, 1, "the answer does not wait")
			pushed := c.acceptPush(t)
			require.Equal(t, "s", pushed.Get("name").Str)
			require.Len(t, pushed.Get("hosts").Array(), len(hosts))
			for _, answer := range []gjson.Result{<-first, <-beforeAck, <-c.subscribe(t)} {
				require.Equal(t, "[]", answer.Get("[name,groupName,clusters]").Raw)
				require.Equal(t, pushed.Get("hosts").Raw, answer.Get("hosts").Raw)
			}
			n.set(t, service("s"), host("10.1.0.6"))
			c.acceptPush(t)
			require.False(t, n.progress("10.0.0.5").Holds)
			pass(6 * time.Second)
			require.Empty(t, c.messages(), "no push is repeated")
		})
	}
}

func TestSubscribe_GoAndPythonAreAnsweredAfterTheirAcknowledgement(t *testing.T) {
	for _, agent := range []string{goAgent, pythonAgent} {
		bubble(t, func(t *testing.T, n *node) {
			n.set(t, service("s"), host("10.0.0.5"))
			for range 2 { // the second connection finds a list that is older than itself
				c, connected := n.connectAs(t, agent), time.Now()
				first, concurrent := c.subscribe(t), c.subscribe(t)
				require.Empty(t, first)
				require.Empty(t, concurrent)
				pushed := c.acceptPush(t)
				require.GreaterOrEqual(t, pushed.Get("lastRefTime").Int(), connected.UnixMilli())
				for _, answer := range []gjson.Result{<-first, <-concurrent, <-c.subscribe(t)} {
					require.Equal(t, pushed.Raw, answer.Raw)
				}
				require.Zero(t, time.Since(connected))
				pass(time.Second)
				require.Empty(t, c.messages())
			}
		})
	}
}

func TestSubscribe_WaitsOnceForABlockedStream(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c, began := n.connectAs(t, goAgent), time.Now()
		for range 2 {
			require.Equal(t, "s", (<-c.subscribe(t)).Get("name").Str)
			require.Equal(t, 500*ms, time.Since(began))
		}
	})
}

func TestSubscribe_OnlyAnAcknowledgementConfirmsTheFirstList(t *testing.T) {
	for _, agent := range []string{javaAgent, goAgent} {
		bubble(t, func(t *testing.T, n *node) {
			n.set(t, service("s"), host("10.0.0.5"))
			c := n.connectAs(t, agent)
			<-c.subscribe(t)
			pass(time.Second)
			require.False(t, n.progress("").Current)
			require.Len(t, c.messages(), 1)
			n.set(t, service("s"), host("10.0.0.6"))
			<-c.subscribe(t)
			<-c.subscribe(t)
			pass(2 * time.Second)
			p := n.progress("10.0.0.5")
			require.True(t, p.Holds)
			require.True(t, p.Arriving)
			require.Equal(t, 2*time.Second, p.Behind)
			require.False(t, n.progress("10.0.0.4").Holds, "it was never sent that instance")
			c.acceptPush(t)
			p = n.progress("10.0.0.5")
			require.False(t, p.Holds)
			require.False(t, p.Arriving)
		})
	}
}

func TestSubscribe_WithoutPushesTheAnswerHasTheList(t *testing.T) {
	for name, prevent := range map[string]func(*client){
		"pushes are off":   func(c *client) { c.n.engine.Enable(false) },
		"the stream ended": func(c *client) { _ = c.stream.CloseSend() },
	} {
		for _, agent := range []string{javaAgent, goAgent} {
			bubble(t, func(t *testing.T, n *node) {
				c := n.connectAs(t, agent)
				prevent(c)
				pass(0)
				answer := c.subscribe(t)
				require.Len(t, answer, 1, name)
				require.Equal(t, "s", (<-answer).Get("name").Str, name)
			})
		}
	}
}

func TestSubscribe_OtherClientsGetTheAnswerBeforeThePush(t *testing.T) {
	for _, agent := range []string{rustAgent, unknownAgent, "Rollcall-Go-Client:v0.5.0", "Nacos-Java-Client:v4.0.0"} {
		bubble(t, func(t *testing.T, n *node) {
			c := n.connectAs(t, agent)
			require.Equal(t, "s", (<-c.subscribe(t)).Get("name").Str, agent)
			require.Empty(t, c.messages(), agent)
			pass(n.engine.FirstDelay())
			c.acceptPush(t)
		})
	}
}

func TestSubscribe_RustGetsAChangeOnlyAfterItsAcknowledgement(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.connectAs(t, rustAgent)
		c.subscribe(t)
		for range 3 { // the first push and its repeat
			pass(time.Second)
			for _, p := range c.messages() {
				c.say(t, "NotifySubscriberResponse", `{"resultCode":200,"requestId":`+gjson.GetBytes(p.JSON(), "requestId").Raw+`}`)
			}
		}
		for _, ip := range []string{"10.0.0.5", "10.0.0.6", "10.0.0.7"} {
			n.set(t, service("s"), host(ip))
			pass(700 * ms)
		}
		require.Equal(t, "10.0.0.5", c.acceptPush(t).Get("hosts.0.ip").Str)
		require.Equal(t, "10.0.0.7", c.acceptPush(t).Get("hosts.0.ip").Str)

		n.set(t, service("s"), host("10.0.0.8"))
		pass(40 * ms)
		require.Empty(t, c.messages(), "the last push is too recent")
		pass(20 * ms)
		n.set(t, service("s"), host("10.0.0.9"))
		pass(time.Second)
		require.Len(t, c.messages(), 1)
		pass(push.DefaultConfig().Ack + push.DefaultConfig().Retry - time.Second)
		require.Equal(t, "10.0.0.9", c.acceptPush(t).Get("hosts.0.ip").Str, "a lost acknowledgement only delays the change")
	}, neverIdle)
}
