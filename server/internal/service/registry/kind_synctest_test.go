package registry

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/service/presence"
)

// A provider that registers a persistent instance by mistake, and tries again and again, must
// not take a service over while its ephemeral instances are away for a moment.
func TestKind_WrongProviderDoesNotTakeAServiceOver(t *testing.T) {
	right, wrong := host("10.0.0.1"), host("10.0.0.2", persistent)
	refused := func(t *testing.T, f *fixture) {
		t.Helper()
		err := f.RegisterAddress(t.Context(), service("a"), wrong)
		require.Contains(t, fault(t, naming.FaultKind, err), "is ephemeral and takes no persistent instances")
	}
	for name, away := range map[string]func(t *testing.T, f *fixture) *fixture{
		"crash of all nodes": func(t *testing.T, f *fixture) *fixture {
			next := f.reopen(t)
			next.begin(t)
			pass(time.Hour)
			return next
		},
		"connection lost": func(t *testing.T, f *fixture) *fixture {
			f.ConnectionLost("conn", []naming.ServiceKey{service("a")}, presence.Disconnect{})
			pass(30 * time.Second)
			return f
		},
		"deregistered for an update": func(t *testing.T, f *fixture) *fixture {
			require.NoError(t, f.Deregister(t.Context(), service("a"), "conn", naming.InstanceKey{}))
			pass(30 * time.Second)
			return f
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, f *fixture) {
				require.NoError(t, f.Register(t.Context(), service("a"), "conn", right))
				refused(t, f)
				f = away(t, f)
				require.Empty(t, f.hosts(service("a")))
				refused(t, f)
				require.NoError(t, f.Register(t.Context(), service("a"), "conn", right))
				require.Equal(t, []string{"10.0.0.1"}, f.hosts(service("a")))
			})
		})
	}
}

// After a crash, the kind of ephemeral services is unknown until their clients return.
func TestKind_FirstPersistentInstanceWaitsAfterACrash(t *testing.T) {
	file := filepath.Join(t.TempDir(), "instances")
	require.NoError(t, os.WriteFile(file, nil, 0o600)) // a crash leaves it empty
	bubble(t, func(t *testing.T, f *fixture) {
		first := func(k naming.ServiceKey) error {
			return f.RegisterAddress(t.Context(), k, host("10.0.0.2", persistent))
		}
		require.ErrorIs(t, first(service("a")), consistency.ErrNotReady)
		require.NoError(t, f.CreateService(t.Context(), service("p"), naming.Settings{Kind: naming.KindPersistent}))
		require.NoError(t, first(service("p")), "its kind is stored")
		f.register(t, service("a"), host("10.0.0.1"))
		fault(t, naming.FaultKind, first(service("a")))
		pass(6 * time.Second)
		require.NoError(t, first(service("b")))
	}, func(c *config) { c.ephemeral.File = file })
}

// The kind is free again when the service has ended, or when an operator deletes it.
func TestKind_IsRememberedUntilTheServiceEnds(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		for _, end := range []func(){
			func() { pass(61 * time.Second) },
			func() { require.NoError(t, f.DeleteService(t.Context(), service("a"))) },
		} {
			require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
			for range 3 {
				fault(t, naming.FaultKind, f.RegisterAddress(t.Context(), service("a"), host("10.0.0.2", persistent)))
			}
			require.Len(t, f.router.Records(service("a"), ""), 1)
			require.NoError(t, f.Deregister(t.Context(), service("a"), "conn", naming.InstanceKey{}))
			end()
			f.register(t, service("a"), host("10.0.0.2", persistent))
			require.NoError(t, f.DeregisterAddress(t.Context(), service("a"), false, host("10.0.0.2").Key()))
		}
		require.Empty(t, f.router.Records(service("a"), ""))
	})
}

func TestKind_RefusedWithoutALeader(t *testing.T) {
	f := newFixture(t)
	require.NoError(t, f.Register(t.Context(), service("a"), "conn", host("10.0.0.1")))
	f.persistent.Fail(consistency.ErrNoLeader)
	fault(t, naming.FaultKind, f.RegisterAddress(t.Context(), service("a"), host("10.0.0.2", persistent)))
}
