package layout

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAgentService_EncodesAsNacosDoes_AndKnowsItsOwner(t *testing.T) {
	for name, want := range map[string]string{
		"planner":      "planner::1.0",
		"trip.plan-er": "trip.plan-er::1.0",
		"Trip Agent 2": "____:Trip_032Agent_032_050::1.0",
		"a_065":        "____:a_095_048_054_053::1.0",
	} {
		svc := AgentService("public", name, "1.0")
		require.Equal(t, want, svc.Name)
		owner, ok := Owner(svc)
		require.True(t, ok)
		require.Equal(t, name, owner)
	}
}
