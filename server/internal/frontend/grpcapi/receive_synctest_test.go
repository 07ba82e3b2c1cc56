package grpcapi

import (
	"context"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"rollcall/internal/wire"
	"rollcall/server/internal/request/admission"
)

func withBudget(cfg *Config) {
	cfg.Budget = admission.NewBudget(512 << 20)
	cfg.Idle = time.Hour
}

// joinAllowed returns a connection that is no stranger.
func (n *node) joinAllowed(t *testing.T) *client {
	t.Helper()
	c := n.join(t)
	require.NotContains(t, c.call(t, "ServiceQueryRequest", named("a")+"}"), "ErrorResponse")
	return c
}

// reserveLargest leaves no memory for a second message of the largest size.
func (n *node) reserveLargest(t *testing.T) *admission.Reservation {
	t.Helper()
	held, err := n.cfg.Budget.Reserve(t.Context(), admission.Claim{Bytes: maxMessage}, nil)
	require.NoError(t, err)
	return held
}

func largeObject() string { return "{" + strings.Repeat(" ", 4<<20) + "}" }

func TestReceive_LargeMessagesWaitOrAreRefused_AndSmallOnesPass(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinAllowed(t)
		held := n.reserveLargest(t)
		answers := make(chan string)
		go func() { answers <- c.call(t, "HealthCheckRequest", largeObject()) }() //nolint:testifylint // awaited below
		synctest.Wait()
		began := time.Now()
		require.Equal(t, healthy, c.call(t, "HealthCheckRequest", "{}"))
		require.Zero(t, time.Since(began))
		require.Regexp(t, `^ErrorResponse .*"errorCode":500.*busy with other large requests`, <-answers)

		time.AfterFunc(2*time.Second, held.Release)
		require.Equal(t, healthy, c.call(t, "HealthCheckRequest", largeObject()))
		c.say(t, "Unknown", largeObject())
		synctest.Wait()
		n.reserveLargest(t) // both messages have returned their memory

		c.say(t, "Unknown", largeObject())
		pass(admission.RetryAfter + time.Second)
		require.Equal(t, codes.Unavailable, status.Code(c.ended()))
	}, withBudget)
}

func TestReceive_LateMessageUndoesNoLaterWrite(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinAllowed(t)
		held := n.reserveLargest(t)
		const publish = `{"dataId":"a","group":"g","content":"1"}`
		answers := make(chan string)
		large := publish + strings.Repeat(" ", 4<<20)
		go func() { answers <- c.call(t, wire.TypeConfigPublish, large) }() //nolint:testifylint // awaited below
		pass(3 * time.Second)                                               // the timeout of the Java SDK
		require.Contains(t, c.call(t, wire.TypeConfigPublish, publish), `"resultCode":200`)
		held.Release()
		require.Contains(t, <-answers, "nothing was written")
	}, withBudget)
}

func TestReceive_TooLargeMessageLeavesTheConnectionOpen(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.joinAllowed(t)
		large := &wire.Payload{Type: "HealthCheckRequest", Body: [][]byte{make([]byte, maxMessage)}}
		err := c.Invoke(t.Context(), "/Request/request", large, new(wire.Payload))
		require.Equal(t, codes.ResourceExhausted, status.Code(err))
		require.Equal(t, healthy, c.call(t, "HealthCheckRequest", "{}"))
	}, withBudget)
}

// stallingConn stops writing after a number of bytes, until resume is closed.
type stallingConn struct {
	net.Conn
	left   int
	resume chan struct{}
}

func (c *stallingConn) Write(p []byte) (int, error) {
	c.left -= len(p)
	if c.left < 0 {
		<-c.resume
	}
	return c.Conn.Write(p)
}

func TestReceive_SlowMessageEndsItsCallAndNotItsConnection(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		resume := make(chan struct{})
		slow := n.dial(t, grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			conn, err := n.listener.DialContext(ctx)
			return &stallingConn{Conn: conn, left: 1 << 20, resume: resume}, err
		}))
		slow.open(t)
		slow.say(t, wire.TypeConnectionSetup, "{}")
		require.NotContains(t, slow.call(t, "ServiceQueryRequest", named("a")+"}"), "ErrorResponse")
		refusal := make(chan error, 1)
		go func() {
			large := &wire.Payload{Type: "HealthCheckRequest", Body: [][]byte{make([]byte, maxMessage-100)}}
			refusal <- slow.Invoke(t.Context(), "/Request/request", large, new(wire.Payload))
		}()
		synctest.Wait()
		n.reserveLargest(t)
		close(resume)
		require.ErrorContains(t, <-refusal, "less than 256 KB a second")
		pass(2 * time.Second)
		require.NoError(t, slow.ended())
		require.Equal(t, healthy, slow.call(t, "HealthCheckRequest", "{}"))
	}, withBudget)
}
