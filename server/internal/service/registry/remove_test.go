package registry

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/problem"
	"rollcall/naming"
)

func TestRemove_FailsWithoutEffect(t *testing.T) {
	f := newFixture(t)
	f.register(t, service("a"), host("10.0.0.1"))
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.2")))
	f.register(t, service("p"), host("10.0.0.1", persistent))
	remove := func(k naming.ServiceKey, i *naming.Registration) error { return f.Remove(t.Context(), k, i.Key()) }

	text := fault(t, naming.FaultOther, remove(service("a"), host("10.0.0.2")))
	require.Contains(t, text, "has 10.0.0.2:80 from a gRPC client")
	for _, i := range []*naming.Registration{host("10.0.0.3"), host("10.0.0.1", cluster("c"))} {
		require.Contains(t, fault(t, naming.FaultInstanceUnknown, remove(service("a"), i)), i.Key().Address())
	}
	fault(t, naming.FaultParam, remove(naming.ServiceKey{}, host("10.0.0.1")))
	require.Equal(t, []string{"10.0.0.1", "10.0.0.2"}, f.hosts(service("a")))

	require.NoError(t, remove(service("p"), host("10.0.0.1")), "persistent ones too")
	f.persistent.Fail(consistency.ErrNoLeader)
	require.NoError(t, remove(service("a"), host("10.0.0.1")), "an ephemeral one needs no leader")
	require.Equal(t, []string{"10.0.0.2"}, f.hosts(service("a")))
	require.Empty(t, f.hosts(service("p")))
}

func TestRemove_IsLoggedWithItsActor(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		var log bytes.Buffer
		f.log = problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil)))
		require.NoError(t, f.RegisterAddress(t.Context(), service("a"), host("127.0.0.1")))
		require.NoError(t, f.Remove(consistency.WithActor(t.Context(), "ops@127.0.0.1"), service("a"), host("127.0.0.1").Key()))
		require.Regexp(t, `msg="instance removed" .*service=a .*cause="operator request" actor=ops@127.0.0.1`, log.String())
	})
}

// The paths of Nacos answer ok even if nothing was removed. Then the log says why.
func TestDeregister_LogsWhyItHadNoEffect(t *testing.T) {
	f := newFixture(t)
	var log bytes.Buffer
	f.log = problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil)))
	f.register(t, service("a"), host("10.0.0.1"))
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.2")))
	f.register(t, service("p"), host("10.0.0.1", persistent))
	logged := func(k naming.ServiceKey, ip string) string {
		t.Helper()
		log.Reset()
		require.NoError(t, f.DeregisterAddress(t.Context(), k, true, host(ip).Key()))
		return log.String()
	}
	require.Empty(t, logged(service("a"), "10.0.0.1"))
	require.Empty(t, logged(service("a"), "10.0.0.1"), "the client repeats its request")
	require.Contains(t, logged(service("a"), "10.0.0.2"), "enabled=false")
	require.Contains(t, logged(service("p"), "10.0.0.1"), "ephemeral=false")
}
