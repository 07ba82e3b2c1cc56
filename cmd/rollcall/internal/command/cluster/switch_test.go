package cluster_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestSwitchCommands_AcceptTheValuesThatTheyShow(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	for _, s := range clitest.JSON[api.List[api.Switch]](sh, "switch list").Items {
		require.NotEmpty(t, s.Description, s.Name)
		if s.Default != "" {
			set := clitest.JSON[api.Switch](sh, "switch set "+s.Name+" "+s.Default+" --local")
			require.Equal(t, []any{s.Default, true, true}, []any{set.Value, set.Changed, set.Local}, s.Name)
		}
	}
	require.Equal(t, "/a:503", clitest.JSON[api.Switch](sh, "switch set limitedUrlMap /a:503").Value)
	reset := clitest.JSON[api.Switch](sh, "switch reset limitedUrlMap")
	require.Equal(t, []any{"", false}, []any{reset.Value, reset.Changed})
	require.False(t, clitest.JSON[api.Switch](sh, "switch set check false").Local)
	sh.Expect("switch set check maybe", 2, "true or false")
	sh.Expect("switch set pushenabled false", 1, "the nearest is pushEnabled")
	sh.Expect("switch set distro false", 2, "has no effect here")
	sh.Expect("switch list --all", 0, "no effect: nodes always share")
}
