package registry

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// miss makes the node lack a publication of persistent instances that the leader has acknowledged.
func (f *fixture) miss(t *testing.T, svc naming.ServiceKey, ip string, instances ...*naming.Registration) {
	t.Helper()
	f.persistent.Miss(consistency.ServiceScope(svc), func() {
		p := consistency.Publication{Service: svc, Publisher: host(ip).Key().Address(), Instances: instances}
		require.NoError(t, f.persistent.Publish(t.Context(), p))
	})
}

func TestRegister_AtANodeThatIsBehind_RefusesTheWrongKind(t *testing.T) {
	f := newFixture(t)
	db := service("db")
	require.NoError(t, f.RegisterAddress(t.Context(), db, host("127.0.0.1", persistent)))
	f.miss(t, db, "127.0.0.1")
	replacement := consistency.Publication{
		Service: db, Publisher: "c", Instances: []*naming.Registration{host("127.0.0.2")},
	}
	require.NoError(t, f.ephemeral.Publish(t.Context(), replacement))

	fault(t, naming.FaultKind, f.RegisterAddress(t.Context(), db, host("127.0.0.3", persistent)))
}

func TestRegister_AtANodeThatIsBehind_KeepsTheLimitOfTheNamespace(t *testing.T) {
	f := newFixture(t, func(c *config) { c.Limits.Instances = 2 })
	require.NoError(t, f.RegisterAddress(t.Context(), service("db"), host("127.0.0.1", persistent)))
	f.miss(t, service("cache"), "127.0.0.2", host("127.0.0.2", persistent))

	err := f.RegisterAddress(t.Context(), service("db"), host("127.0.0.3", persistent))
	require.ErrorContains(t, err, "--limit-instances")
}

func TestDeregister_AtANodeThatIsBehind_RemovesAnotherSpelling(t *testing.T) {
	f := newFixture(t)
	f.miss(t, service("db"), "0:0:0:0:0:0:0:1", host("0:0:0:0:0:0:0:1", persistent))

	require.NoError(t, f.DeregisterAddress(t.Context(), service("db"), false, host("::1").Key()))
	require.Equal(t, 2, f.persistent.Writes())
	require.Zero(t, f.persistent.Stat(service("db")).Instances)
}
