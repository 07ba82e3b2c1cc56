package bench

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"rollcall/internal/config/syntax"
)

func TestConfigSet_PublishesNewValidYAML(t *testing.T) {
	t.Parallel()
	s, seen := newConfigSet("test"), make(map[string]bool)
	for range 2 {
		request, mark := s.publish(0)
		content := gjson.GetBytes(request.JSON(), "content").Str
		require.InEpsilon(t, configBytes, len(content), 0.1)
		require.Nil(t, syntax.Check("yaml", content))
		require.Contains(t, content, mark)
		seen[content] = true
	}
	require.Len(t, seen, 2)
}

func TestRun_Configurations_CountsClientsAndLeavesNone(t *testing.T) {
	t.Parallel()
	addr := node(t)
	notified := run(t, short(addr, "config-notify"))
	require.Equal(t, 5*notified.Calls, notified.Pushes)
	require.EqualValues(t, 4, run(t, short(addr, "config-start")).Calls)

	c, err := connect(t.Context(), addr)
	require.NoError(t, err)
	defer c.close()
	for _, prefix := range []string{"notify", "start"} {
		require.ErrorContains(t, c.must(t.Context(), newConfigSet(prefix).query(0)), "config data not exist")
	}
}
