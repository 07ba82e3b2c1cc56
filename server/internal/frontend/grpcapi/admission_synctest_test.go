package grpcapi

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
	"rollcall/server/internal/request/admission"
)

const deregisterFirst = `,"type":"deregisterInstance","instance":{"ip":"10.0.0.1","port":80}}`

// whileOverloaded runs a test with a registered client of a node that admits nothing until resume is called.
func whileOverloaded(t *testing.T, test func(t *testing.T, c *client, resume func())) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		stalled, resume := context.WithCancel(t.Context())
		q := admission.NewPaced(func() { <-stalled.Done() })
		c := start(t, func(cfg *Config) { cfg.Admission = q }).dial(t)
		c.open(t)
		c.say(t, wire.TypeConnectionSetup, `{}`)
		c.call(t, wire.TypeInstance, named("a")+registerA)
		require.Len(t, c.n.hosts(service("a")), 1)
		q.Pushes() // spends the round
		test(t, c, func() {
			resume()
			synctest.Wait()
		})
	})
}

// post sends a change of the instance, and does not wait for the answer.
func (c *client) post(ctx context.Context, change string) {
	p := &wire.Payload{Type: wire.TypeInstance, Body: [][]byte{[]byte(named("a") + change)}}
	go func() { _ = c.Invoke(ctx, "/Request/request", p, new(wire.Payload)) }()
	synctest.Wait()
}

func TestAdmission_HealthChecksDoNotWait_AndChangesKeepTheirOrder(t *testing.T) {
	whileOverloaded(t, func(t *testing.T, c *client, resume func()) {
		impatient, giveUp := context.WithCancel(t.Context())
		c.post(t.Context(), registerA)
		c.post(impatient, deregisterFirst)
		giveUp()
		time.Sleep(time.Second)
		require.Contains(t, c.call(t, wire.TypeHealthCheck, `{}`), `"resultCode":200`)
		require.Len(t, c.n.hosts(service("a")), 1)
		resume()
		require.Empty(t, c.n.hosts(service("a")))
	})
}

func TestAdmission_AppliesTheDeregistrationOfAClientThatHasExited(t *testing.T) {
	whileOverloaded(t, func(t *testing.T, c *client, resume func()) {
		c.post(t.Context(), deregisterFirst)
		require.Len(t, c.n.hosts(service("a")), 1)
		require.NoError(t, c.Close())
		synctest.Wait()
		resume()
		require.Empty(t, c.n.hosts(service("a")))
	})
}

func TestAdmission_DropsARegistrationThatHasTimedOut(t *testing.T) {
	whileOverloaded(t, func(t *testing.T, c *client, resume func()) {
		impatient, giveUp := context.WithCancel(t.Context())
		c.post(t.Context(), deregisterFirst)
		c.post(impatient, registerA)
		giveUp()
		synctest.Wait()
		resume()
		require.Empty(t, c.n.hosts(service("a")))
	})
}

func TestAdmission_AClientThatHadToWait_IsNotBlamedForItsMissingSetup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := admission.NewPaced(func() { time.Sleep(4 * time.Second) })
		n := start(t, func(cfg *Config) { cfg.Admission = q })
		q.Pushes() // spends the round
		n.dial(t).Connect()
		time.Sleep(setupTimeout + time.Second)
		require.Empty(t, n.status().Notices)
		n.dial(t).Connect()
		time.Sleep(setupTimeout + time.Second)
		require.NotEmpty(t, n.status().Notices)
	})
}
