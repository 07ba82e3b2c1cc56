package delivery

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/config/appconfig"
)

func TestMatch_CountsOnAllNodesByPrecedence(t *testing.T) {
	pair(t, func(t *testing.T, a, b *node) {
		a.listen(t, appconfig.Client{Address: "10.0.0.1", Labels: map[string]string{"zone": "a"}})
		b.listen(t, appconfig.Client{Address: "10.0.0.2", Labels: map[string]string{"zone": "a"}, Tag: "blue"})
		b.listen(t, appconfig.Client{Address: "10.0.1.1"})
		b.listen(t, appconfig.Client{Address: "10.0.0.3", Tag: "blue"}).Close()
		for _, n := range []*node{a, b} {
			_, err := n.store.Set(t.Context(), shop(), appconfig.Config{Content: "two"}, appconfig.Write{Rule: appconfig.Rule{Tag: "blue"}})
			require.NoError(t, err)
		}
		for _, c := range []struct {
			rule                 appconfig.Rule
			replaces             string
			selected, overridden int
		}{
			{appconfig.Rule{Addresses: "10.0.0.0/24"}, "", 2, 0},
			{appconfig.Rule{Tag: "blue"}, "", 1, 0},
			{appconfig.Rule{Labels: "zone=a"}, "", 1, 1},
			{appconfig.Rule{Labels: "zone=a"}, "tag_blue", 2, 0},
			{appconfig.Rule{Labels: "zone=b"}, "", 0, 0},
		} {
			m, err := a.Match(t.Context(), shop(), c.rule, c.replaces)
			require.NoError(t, err)
			require.Equal(t, api.ConfigRuleMatch{Listeners: 3, Selected: c.selected, Overridden: c.overridden}, m, "%+v", c)
		}

		b.nodes = fanout.New("b", b) // like a node of an earlier release, it does not know the request
		m, err := a.Match(t.Context(), shop(), appconfig.Rule{Tag: "blue"}, "")
		require.NoError(t, err)
		require.Equal(t, api.ConfigRuleMatch{Listeners: 1, Missing: []string{"b"}}, m)
	})
}
