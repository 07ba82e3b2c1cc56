package registry

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// A deregistration must not end the grace period of another client's instance.
func TestMayPrecede_OnlyAConnectionOfTheSameHostAtAnotherNode(t *testing.T) {
	t.Parallel()
	r := &Registry{cfg: Config{Node: "n1"}}
	for name, c := range map[string]struct {
		node, publisher, id string
		want                bool
	}{
		"same host":    {"n2", "1_::1_4000", "own", true},
		"same node":    {"n1", "1_::1_4000", "own", false},
		"another host": {"n2", "1_127.0.0.2_4000", "own", false},
		"copy":         {"n2", "1_::1_4000", naming.CopySuffix, false},
		"HTTP client":  {"n2", "[::1]:80", "own", false},
	} {
		d := consistency.Datum{
			Key: consistency.Key{Publisher: c.publisher}, Version: consistency.Version{Node: c.node},
			Instance: &naming.Instance{ID: c.id, Ephemeral: true},
		}
		require.Equal(t, c.want, r.mayPrecede(d, "2_::1_4001"), name)
	}
}

func TestRegisterBatch_EmptyOneIsADeregistration(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn", []*naming.Instance{host("127.0.0.1")}))
	var causes []consistency.Cause
	f.ephemeral.Watch(func(c consistency.Change) { causes = append(causes, c.Cause) })
	require.NoError(t, f.RegisterBatch(t.Context(), service("a"), "conn", nil))
	require.Equal(t, []consistency.Cause{consistency.CauseClient}, causes)
}
