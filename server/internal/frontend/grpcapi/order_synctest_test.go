package grpcapi

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
	"rollcall/internal/wire"
)

func persistentChange(change, ip string) string {
	return named("p") + `,"type":"` + change + `","instance":{"ip":"` + ip + `","port":80,"ephemeral":false}}`
}

// send returns a channel for the answer to a persistent change, once the node waits or has answered.
func (c *client) send(t *testing.T, body string) <-chan string {
	t.Helper()
	answerCh := make(chan string, 1)
	go func() {
		request := &wire.Payload{Type: wire.TypePersistentInstance, Body: [][]byte{[]byte(body)}}
		answer := new(wire.Payload)
		_ = c.Invoke(t.Context(), "/Request/request", request, answer)
		answerCh <- string(answer.JSON())
	}()
	synctest.Wait()
	return answerCh
}

// stallRegistration registers 10.0.0.1 persistently. That takes this long, and the client does not cancel it.
func (c *client) stallRegistration(t *testing.T, d time.Duration) {
	t.Helper()
	c.n.registry.interrupt(func() error {
		time.Sleep(d)
		return nil
	})
	c.send(t, persistentChange(wire.RegisterInstance, "10.0.0.1"))
	c.n.registry.before.Store(nil)
}

func TestOrder_ASlowWriteDoesNotUndoItsSuccessor(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.join(t)
		c.stallRegistration(t, 4*time.Second)
		removal := c.send(t, persistentChange(wire.DeregisterInstance, "10.0.0.1"))
		pass(time.Minute)
		require.Contains(t, <-removal, `"success":true`)
		require.Empty(t, n.hosts(service("p")))
	}, neverIdle)
}

func TestOrder_OtherRequestsDoNotWaitForASlowWrite(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c, began := n.join(t), time.Now()
		c.stallRegistration(t, time.Minute)
		c.send(t, persistentChange(wire.DeregisterInstance, "10.0.0.1"))
		for typ, body := range map[string]string{
			wire.TypePersistentInstance: persistentChange(wire.RegisterInstance, "10.0.0.2"),
			wire.TypeInstance:           named("a") + registerA,
			wire.TypeConfigPublish:      `{"group":"g","dataId":"p","content":"x"}`,
			wire.TypeServiceQuery:       named("p") + "}",
		} {
			require.Contains(t, c.call(t, typ, body), `"success":true`, typ)
		}
		require.Zero(t, time.Since(began))
		pass(time.Minute)
	}, neverIdle)
}

func TestOrder_AWriteThatGivesUpLetsNoOtherOvertake(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c, removal := n.join(t), persistentChange(wire.DeregisterInstance, "10.0.0.1")
		c.stallRegistration(t, turnTimeout+2*time.Second)
		early := c.send(t, removal)
		pass(turnTimeout / 2)
		late := c.send(t, removal)
		require.Contains(t, <-early, "an earlier write of this connection")
		require.Contains(t, <-late, `"success":true`)
		pass(time.Minute)
		require.Empty(t, n.hosts(service("p")))
	}, neverIdle)
}

func TestOrder_ARegistrationThatGivesUpIsReportedAsFailed(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		c := n.join(t)
		c.stallRegistration(t, time.Minute)
		repeated := c.send(t, persistentChange(wire.RegisterInstance, "10.0.0.1"))
		require.Contains(t, <-repeated, "an earlier write of this connection")
		notice := problemtest.Await(t, n.status, "registration-refused")
		require.Contains(t, notice.Text, "an earlier write of this connection")
		pass(time.Minute)
	}, neverIdle)
}

func TestSubjectOf_PublicationAndRemovalOfAConfigurationAreOne(t *testing.T) {
	of := func(typ, body string) subject {
		return subjectOf(&wire.Payload{Type: typ, Body: [][]byte{[]byte(body)}})
	}
	published := of(wire.TypeConfigPublish, `{"tenant":"public","group":"g","dataId":"a","content":"x"}`)
	require.Equal(t, published, of(wire.TypeConfigRemove, `{"tenant":"","group":"g","dataId":"a","tag":"blue"}`))
	require.NotEqual(t, published, of(wire.TypeConfigRemove, `{"group":"g","dataId":"b"}`))
}
