package registry

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestRegisterBatch_EmptyOneIsADeregistration(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn", []*naming.Registration{host("127.0.0.1")}))
	var causes []consistency.Cause
	f.ephemeral.Watch(func(c consistency.Change) { causes = append(causes, c.Cause) })
	require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn", nil))
	require.Equal(t, []consistency.Cause{consistency.CauseClient}, causes)
}
