package grpcapi

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem"
	"rollcall/internal/wire"
)

// faultyLog panics at an unreadable message, and counts the logged panics.
type faultyLog struct {
	slog.Handler
	panics atomic.Int32
}

func (*faultyLog) Enabled(context.Context, slog.Level) bool { return true }

func (l *faultyLog) WithAttrs([]slog.Attr) slog.Handler { return l }

func (l *faultyLog) Handle(_ context.Context, r slog.Record) error {
	if strings.HasPrefix(r.Message, "unreadable") {
		panic("bug")
	}
	if strings.HasPrefix(r.Message, "panic") {
		l.panics.Add(1)
	}
	return nil
}

func TestPanic_OnAStreamEndsOnlyItsConnection(t *testing.T) {
	for name, provoke := range map[string]func(*testing.T, *client){
		"setup":  func(t *testing.T, x *client) { x.say(t, wire.TypeConnectionSetup, "{") },
		"reader": func(t *testing.T, x *client) { x.say(t, "NotifySubscriberResponse", "{") },
		"writer": func(_ *testing.T, x *client) {
			x.n.mu.Lock()
			defer x.n.mu.Unlock()
			for _, c := range x.n.conns {
				c.mu.Lock()
				c.sendLocked(nil)
				c.mu.Unlock()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, log := start(t), &faultyLog{Handler: slog.DiscardHandler}
				synctest.Wait()
				n.log = problem.NewReporter(slog.New(log))
				x := n.dial(t)
				x.open(t)
				synctest.Wait()
				provoke(t, x)
				synctest.Wait()
				require.Error(t, x.ended())
				require.Zero(t, n.Connections())
				require.Equal(t, int32(1), log.panics.Load())
				require.Contains(t, n.dial(t).call(t, wire.TypeServerCheck, "{}"), "ServerCheckResponse")
			})
		})
	}
}

func TestPanic_BeforeTheGateEndsOnlyItsCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		synctest.Wait()
		x, gate := n.dial(t), n.gate
		n.gate = nil
		require.Contains(t, x.call(t, wire.TypeServerCheck, "{}"), "internal error")
		n.gate = gate
		require.Contains(t, x.call(t, wire.TypeServerCheck, "{}"), "ServerCheckResponse")
	})
}
