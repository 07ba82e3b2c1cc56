package overview

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/service/checks"
	"rollcall/server/internal/service/probe"
)

func TestCheckProblems_RefusedAddress_NamesTheTrueFix(t *testing.T) {
	for refusal, fix := range map[probe.Refusal]string{
		probe.RefusedRemote: "fix.bind-network", probe.RefusedLoopback: "fix.leave-loopback", probe.RefusedDenied: "fix.check-deny",
		probe.RefusedUnlisted: "fix.check-allow", probe.RefusedAlways: "fix.other-address", 0: "fix.correct-check",
	} {
		trouble := checks.Trouble{Service: naming.ServiceKey{Name: "db"}, State: api.CheckMisconfigured, Instances: 1, Refusal: refusal}
		problems := shorten(checkProblems([]checks.Trouble{trouble}, naming.AllVisible()))
		require.Equal(t, api.ProblemCheckMisconfigured, problems[0].Code)
		require.Equal(t, fix, problems[0].RemedyMessage.Decode().Code)
	}
}
