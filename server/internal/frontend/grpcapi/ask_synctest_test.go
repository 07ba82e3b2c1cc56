package grpcapi

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
)

func TestAsk_OnlyAMessageSentAfterTheQuestionAnswersIt(t *testing.T) {
	for name, c := range map[string]struct {
		moved    bool
		send     func(t *testing.T, c *client, question *wire.Payload)
		answered bool
	}{
		"response":                   {send: respond, answered: true},
		"response during a move":     {send: respond, moved: true},
		"health check in transit":    {send: checkHealthAfter(0)},
		"health check a while later": {send: checkHealthAfter(transitTime), answered: true},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *node) {
				client := n.join(t)
				conn := n.conn(t)
				var answered atomic.Bool
				n.Ask(conn.id, func() { answered.Store(true) })
				pass(0)
				sent := client.messages()
				require.Len(t, sent, 1)
				require.Equal(t, wire.TypeClientDetection, sent[0].Type)
				if c.moved {
					conn.askToReconnect(false)
				}
				c.send(t, client, sent[0])
				pass(0)
				require.Equal(t, c.answered, answered.Load())
			}, moveTime)
		})
	}
}

// respond acknowledges a request. Its body has the ID.
func respond(t *testing.T, c *client, question *wire.Payload) {
	t.Helper()
	c.say(t, "ClientDetectionResponse", string(question.JSON()))
}

func checkHealthAfter(d time.Duration) func(*testing.T, *client, *wire.Payload) {
	return func(t *testing.T, c *client, _ *wire.Payload) {
		t.Helper()
		pass(d)
		require.Equal(t, healthy, c.call(t, wire.TypeHealthCheck, "{}"))
	}
}
