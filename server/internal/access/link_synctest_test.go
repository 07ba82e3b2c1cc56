package access

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestLink_WorksOnceAndForAShortTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := guarded(t)
		isAdmin := func(token string) bool {
			return g.byToken(t.Context(), token, elsewhere).May(Admin, naming.ServiceKey{})
		}
		begin := func(link string) string {
			token, _, _ := g.BeginLinkSession(link, elsewhere)
			return token.Text
		}
		first, _ := g.NewLink()
		second, _ := g.NewLink()
		late, _ := g.NewLink()
		require.False(t, isAdmin(first), "a link is no token")

		ended, expiring := begin(first), begin(second)
		require.Empty(t, begin(first))
		require.Empty(t, begin(""))
		require.True(t, isAdmin(ended))
		require.False(t, g.HasOperatorToken(g.byToken(t.Context(), ended, loopback)))
		require.NoError(t, g.EndSession(t.Context(), g.byToken(t.Context(), ended, elsewhere), alone{}))
		require.False(t, isAdmin(ended))

		time.Sleep(linkTTL + time.Second)
		require.Empty(t, begin(late))
		require.True(t, isAdmin(expiring))
		time.Sleep(g.cfg.TokenTTL)
		require.False(t, isAdmin(expiring))
	})
}

func TestLink_SessionEndsWithAllLogins(t *testing.T) {
	g := guarded(t)
	for _, replace := range []func(){
		func() { require.NoError(t, g.ReplaceKeys(t.Context(), g.router.Direct())) },
		func() { // as another node does
			old := g.keys()
			require.NoError(t, g.NewKey(t.Context()))
			removal := consistency.Update{RecordKey: keyKey(old[0].number), Delete: true}
			require.NoError(t, g.router.Direct().Update(t.Context(), removal))
		},
	} {
		link, _ := g.NewLink()
		token, _, err := g.BeginLinkSession(link, elsewhere)
		require.NoError(t, err)
		require.True(t, g.byToken(t.Context(), token.Text, elsewhere).May(Admin, naming.ServiceKey{}))
		replace()
		require.False(t, g.byToken(t.Context(), token.Text, elsewhere).May(Admin, naming.ServiceKey{}))
	}
}

// alone are the replicas of a standalone node.
type alone struct{}

func (alone) AwaitApplied(context.Context) []string { return nil }
