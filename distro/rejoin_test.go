package distro

import (
	"testing"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
)

func TestMembers_AnotherClusterName_AdviceNamesTheSetting(t *testing.T) {
	t.Parallel()
	a := start(t, of("a", "n1", 1))
	for name, cluster := range map[string]string{"empty": "", "with-data": "a"} {
		cfg := of(cluster, name, 2, a.Self().gossip())
		cfg.Network = peernet.New("staging", problem.NewReporter(nil))
		cfg.Network.Identify(cfg.Self.ID, cluster, nil)
		err := start(t, cfg).Ready()
		require.ErrorContains(t, err, `this one to "staging"; both nodes need the same --cluster`, name)
		require.NotContains(t, err.Error(), "data directory", name)
	}
}
