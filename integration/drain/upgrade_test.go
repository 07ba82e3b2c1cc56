package drain

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// The wait runs at N1, and its client is at N3. One of the two nodes has the last release.
func TestWait_SpansBothReleasesDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	previous := PreviousBuild(t)
	for _, upgraded := range []string{"asking node", "node of the client"} {
		for _, audience := range []string{"subscriber", "listener"} {
			t.Run(upgraded+"/"+audience, func(t *testing.T) {
				t.Parallel()
				s := &waitScene{Stage: StartStage(t, WithProgram(previous)), t: t, listens: audience == "listener"}
				node := s.N3
				if upgraded == "asking node" {
					node = s.N1
				}
				node.Stop(t)
				node.Program = ""
				require.NoError(t, node.Start())
				s.N1.RequireTool(t, "status", "--wait")
				s.begin()
				s.confirmLate()
			})
		}
	}
}

// confirmLate requires that a wait fails until the client has confirmed, and succeeds then.
func (s *waitScene) confirmLate() {
	t := s.t
	s.client = s.connect(s.N3, 0, WithoutAck())
	wait := []string{"instance", "drain", s.Service.Name, stageAddress(1), noCaches}
	if s.listens {
		s.N1.RequireTool(t, "appconfig", "set", sceneName, s.file(1))
		wait = []string{"appconfig", "listeners", sceneName}
	}
	// This outlasts the time in which the clients of the upgraded node may be reconnecting.
	result := runClaim(t, s.N1, append(wait, "--wait=20s")...)
	require.Equal(t, 1, result.code, result.text)
	_, verdict, _ := strings.Cut(result.output, "rollcall: ")
	require.Regexp(t, "acknowledged|confirmed|pending", verdict, result.text)
	require.NotRegexp(t, "reconnect|answer", verdict, "only the client is in the way")

	if s.listens {
		new(claimScene).listen(t, s.client, 1)
	} else {
		s.client.Unsubscribe(t, s.Service, "")
	}
	result = runClaim(t, s.N1, append(wait, "--wait=20s")...)
	require.Zero(t, result.code, result.text)
	if !s.listens {
		s.undrainAtAnyRelease()
	}
}

// undrainAtAnyRelease ends the drain. A node of the last release cannot verify a process, so only the command line of
// that release may succeed there.
func (s *waitScene) undrainAtAnyRelease() {
	t := s.t
	undrain := []string{"instance", "undrain", s.Service.Name, stageAddress(1), "--wait=30s"}
	result := runClaim(t, s.N1, undrain...)
	if s.N1.Program == "" {
		require.Zero(t, result.code, result.text)
		return
	}
	require.Equal(t, 1, result.code, result.text)
	require.Contains(t, result.output, "older release, which cannot verify a process")

	previous := exec.CommandContext(t.Context(), s.N1.Program, append(undrain, "--server", s.N1.Addr())...)
	previous.Env = append(CleanEnv(), "ROLLCALL_TOKEN="+s.N1.OperatorToken())
	output, err := previous.CombinedOutput()
	require.NoError(t, err, "%s", output)
}
