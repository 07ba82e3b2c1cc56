package push

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func (l *leaving) query() {
	l.Answered(l.svc, naming.Filter{}, l.registry.ServiceInfo(l.svc, naming.Filter{}))
}

// reconnect replaces the subscriber by one that has only received the answer to its subscription.
func (l *leaving) reconnect(t *testing.T) {
	t.Helper()
	l.Close()
	l.client = connect(t, l.engine, l.policy, nil)
	l.Subscribe(l.svc, naming.Filter{})
	l.query()
}

func (l *leaving) await(t *testing.T, timeout time.Duration) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	return l.engine.Await(ctx, l.svc, inClusterA)
}

func overBothTransports(t *testing.T, scenario func(*testing.T, *leaving)) {
	t.Helper()
	for name, policy := range map[string]func(*Engine) Policy{"gRPC": (*Engine).GRPC, "UDP": (*Engine).UDP} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { scenario(t, newLeaving(t, policy, naming.Filter{})) })
		})
	}
}

func TestAnswered_IsNoAcknowledgement(t *testing.T) {
	overBothTransports(t, func(t *testing.T, l *leaving) {
		t.Helper()
		l.change("b")
		with := l.next(t)
		l.removeA()
		l.query()
		require.True(t, l.progress().Current)
		l.Ack(with.Seq, true)
		without := l.next(t)
		require.ErrorIs(t, l.await(t, 4*time.Second), context.DeadlineExceeded, "the client may have frozen before it stored the answer")
		l.Ack(without.Seq, true)
		require.False(t, l.progress().Holds)
		l.query()
		require.False(t, l.progress().Holds, "it has acknowledged that list")
	})
}

func TestAnswered_ANewcomerHoldsOnlyWhatItWasSent(t *testing.T) {
	overBothTransports(t, func(t *testing.T, l *leaving) {
		t.Helper()
		l.removeA()
		l.reconnect(t)
		first := l.next(t)
		require.False(t, l.progress().Holds)
		require.True(t, l.progress().Arriving)
		l.Ack(first.Seq, true)
		require.False(t, l.progress().Arriving)
	})
}

func TestAnswered_IsConfirmedByTheNextQuery(t *testing.T) {
	overBothTransports(t, func(t *testing.T, l *leaving) {
		t.Helper()
		l.removeA()
		l.query()
		require.ErrorIs(t, l.await(t, 5*time.Second), context.DeadlineExceeded)
		l.change("b")
		l.query()
		require.False(t, l.progress().Holds)
	})
}

func TestAnswered_APushThatMayHaveOvertakenItIsRepeatedOnce(t *testing.T) {
	for _, request := range []string{"query", "subscription"} {
		t.Run(request, func(t *testing.T) {
			overBothTransports(t, func(t *testing.T, l *leaving) {
				t.Helper()
				if request == "query" {
					l.query()
				} else {
					l.reconnect(t)
				}
				l.removeA()
				overtaking := l.next(t)
				time.Sleep(2 * time.Second) // the client is frozen
				l.Ack(overtaking.Seq, true)
				repeated := l.next(t)
				require.Equal(t, overtaking.Info, repeated.Info)
				require.True(t, l.progress().Holds)
				l.Ack(repeated.Seq, true)
				require.False(t, l.progress().Holds)
				time.Sleep(time.Minute)
				require.Empty(t, l.take())
			})
		})
	}
}

func TestAnswered_ALaterPushIsNotRepeated(t *testing.T) {
	overBothTransports(t, func(t *testing.T, l *leaving) {
		t.Helper()
		l.query()
		time.Sleep(time.Second)
		l.removeA()
		l.Ack(l.next(t).Seq, true)
		require.False(t, l.progress().Holds)
		time.Sleep(time.Minute)
		require.Empty(t, l.take())
	})
}

func TestAnswered_CountsAfterASecondIfDatagramsAreLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeaving(t, (*Engine).UDP, naming.Filter{})
		l.removeA()
		require.ErrorIs(t, l.await(t, time.Minute), context.DeadlineExceeded)
		l.query()
		began := time.Now()
		require.True(t, l.progress().Current)
		require.NoError(t, l.await(t, time.Minute))
		require.InEpsilon(t, time.Second, time.Since(began), 0.02)

		l.reconnect(t)
		time.Sleep(2 * time.Second)
		require.False(t, l.progress().Arriving)
	})
}

func TestAnswered_APushThatFollowsOneOfTheSameListIsNotRepeated(t *testing.T) {
	overBothTransports(t, func(t *testing.T, l *leaving) {
		t.Helper()
		l.reconnect(t)
		first := l.next(t)
		l.removeA()
		second := l.next(t)
		l.Ack(first.Seq, true)
		l.Ack(second.Seq, true)
		require.False(t, l.progress().Holds)
		time.Sleep(time.Minute)
		require.Empty(t, l.take())
	})
}
