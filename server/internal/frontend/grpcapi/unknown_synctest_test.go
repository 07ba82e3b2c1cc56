package grpcapi

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
)

// connectAs returns a connection after the setup of an agent.
func (n *node) connectAs(t *testing.T, agent string) *client {
	t.Helper()
	c := n.dial(t)
	c.open(t)
	c.say(t, wire.TypeConnectionSetup, `{"clientVersion":"`+agent+`"}`)
	synctest.Wait()
	return c
}

const (
	unknownAgent = "Nacos-Hyperf-Client:v3.1"
	testedAgent  = "Nacos-Java-Client:v2.5.1"
)

// integration/differential describes the recording, and checks it against a running Nacos.
func TestUnknownClient_GetsTheMessagesOfNacosForAMinute(t *testing.T) {
	var minutes map[string]struct {
		Silent   bool
		Requests map[int]string
		Messages []string
	}
	text, err := os.ReadFile("testdata/minute-2.5.1.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &minutes))
	require.NotEmpty(t, minutes)
	for name, minute := range minutes {
		synctest.Test(t, func(t *testing.T) {
			c := start(t, func(c *Config) { c.IdleTestedOnly = true }).connectAs(t, unknownAgent)
			got := []string{}
			for second := range 60 {
				if typ, body, ok := strings.Cut(minute.Requests[second], " "); ok {
					require.Contains(t, c.call(t, typ, strings.ReplaceAll(body, "#", "1")), `"success":true`)
				}
				synctest.Wait()
				for _, p := range c.messages() {
					got = append(got, p.Type)
					var request wire.Ack
					require.NoError(t, json.Unmarshal(p.JSON(), &request))
					if !minute.Silent {
						c.say(t, "Response", fmt.Sprintf(`{"resultCode":200,"requestId":%q}`, request.RequestID))
					}
				}
				time.Sleep(time.Second)
			}
			if c.ended() != nil {
				got = append(got, "closed")
			}
			require.Equal(t, minute.Messages, got, name)
		})
	}
}

func TestUnknownClient_KeepsAnExplicitIdleTime(t *testing.T) {
	for testedOnly, want := range map[bool]int{true: 0, false: 1} {
		synctest.Test(t, func(t *testing.T) {
			n := start(t, func(c *Config) { c.IdleTestedOnly = testedOnly })
			unknown, tested := n.connectAs(t, unknownAgent), n.connectAs(t, testedAgent)
			time.Sleep(n.cfg.Idle + time.Second)
			require.Len(t, tested.messages(), 1)
			require.Len(t, unknown.messages(), want)
		})
	}
}

// Subscribers of one service share the encoding of a push.
func TestUnknownClient_GetsItsOwnFormBesideATestedOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		clients := map[bool]*client{false: n.connectAs(t, unknownAgent), true: n.connectAs(t, testedAgent)}
		for _, c := range clients {
			c.call(t, wire.TypeSubscribeService, named("s")+`,"subscribe":true}`)
		}
		n.set(t, service("s"), host("10.0.0.5"))
		time.Sleep(5 * time.Second)
		for tested, c := range clients {
			has := func(want bool, text, key string) { require.Equal(t, want, strings.Contains(text, key), text) }
			pushes := c.messages()
			pushed, queried := string(pushes[len(pushes)-1].JSON()), c.call(t, wire.TypeServiceQuery, named("s")+"}")
			for _, list := range []string{pushed, queried} {
				has(tested, list, "allIps")
				has(!tested, list, "ipDeleteTimeout")
			}
			has(tested, c.call(t, wire.TypeServiceQuery, named("a b")+"}"), `"serviceInfo"`)
			has(tested, c.call(t, wire.TypeSubscribeService, named("a b")+"}"), `"serviceInfo"`)
			has(tested, c.call(t, wire.TypeServiceList, named("a b")+"}"), `"serviceNames"`)
			c.call(t, wire.TypeConfigPublish, `{"group":"g","dataId":"d","content":"x","additionMap":{"tag":"blue"}}`)
			has(!tested, c.call(t, wire.TypeConfigQuery, `{"group":"g","dataId":"d","tag":"blue"}`), `"tag":"blue"`)
		}
	})
}
