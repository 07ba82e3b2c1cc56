package differential

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// unknownClient makes a connection that of a client that no server knows.
func unknownClient() integration.GRPCOption {
	return integration.WithSetup(integration.Fields{"clientVersion": "Unknown-Client:v1.0"})
}

// shape returns the type of a gRPC message, and the JSON type of each key in it.
func shape(t *testing.T, typ string, body []byte) state {
	t.Helper()
	out := state{"shape ": "exists", "shape.type ": typ}
	var walk func(path string, v any)
	walk = func(path string, v any) {
		out[path+" "] = fmt.Sprintf("%T", v)
		switch v := v.(type) {
		case map[string]any:
			for key, member := range v {
				walk(path+"."+key, member)
			}
		case []any:
			for _, element := range v {
				walk(path+"[]", element)
			}
		}
	}
	var v any
	require.NoError(t, json.Unmarshal(body, &v))
	walk("shape.body", v)
	return out
}

// minute is what a client does for a minute, and what Nacos sends to it unasked. The tests of server/internal/frontend/grpcapi replay
// it with a simulated clock.
type minute struct {
	Silent   bool           // the client answers nothing
	Requests map[int]string // type and body by the second; # makes a name unique
	Messages []string       // types, and "closed" if the server ends the connection
}

// compareMinutes checks the recording against both servers, and compares the shapes of their messages.
func (r *run) compareMinutes(t *testing.T) {
	t.Helper()
	var minutes map[string]minute
	text, err := os.ReadFile("../../server/internal/frontend/grpcapi/testdata/minute-2.5.1.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &minutes))
	ours := integration.StartNode(t, integration.WithArgs("--auth", "observe")) // with the default timeouts
	for name, m := range minutes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, m.play(t, r.nacos, r.filler(0)), m.play(t, ours, r.filler(0)))
		})
	}
}

// play requires the recorded messages from a server, and returns their shapes.
func (m minute) play(t *testing.T, n *integration.Node, fill func(string) string) (shapes []state) {
	t.Helper()
	conn, began := integration.Connect(t, n.GRPCAddr(), unknownClient(), integration.Silent()), time.Now()
	types := []string{}
	for second := range 60 {
		if typ, body, ok := strings.Cut(m.Requests[second], " "); ok {
			conn.Call(t, typ, fill(body)).OK(t)
		}
		for {
			got, ok := conn.TryNext(time.Until(began.Add(time.Duration(second+1) * time.Second)))
			if !ok {
				break
			}
			types, shapes = append(types, got.Type), append(shapes, shape(t, got.Type, got.Body))
			if !m.Silent {
				ack := integration.Fields{"resultCode": 200, "requestId": got.RequestID}
				conn.Send(t, strings.Replace(got.Type, "Request", "Response", 1), ack)
			}
		}
	}
	if !conn.Alive() {
		types = append(types, "closed")
	}
	require.Equal(t, m.Messages, types, n.GRPCAddr())
	return shapes
}
