package grpcapi

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/wire"
	"rollcall/server/internal/access"
)

const configFuzzyOK = `ConfigFuzzyWatchResponse {"resultCode":200,"errorCode":0,"success":true}`

func watchBody(pattern, more string) string {
	return `{"groupKeyPattern":"` + pattern + `","watchType":"WATCH"` + more + `}`
}

// watchConfigs returns the answer to a watch, once its first round has begun.
func (c *client) watchConfigs(t *testing.T, pattern, more string) string {
	t.Helper()
	defer pass(first)
	return c.call(t, wire.TypeConfigFuzzyWatch, watchBody(pattern, more))
}

func (n *node) removeConfig(t *testing.T, id string) {
	t.Helper()
	require.Contains(t, n.join(t).call(t, wire.TypeConfigRemove, `{"group":"g","dataId":"`+id+`"}`), `"success":true`)
	pass(0)
}

func TestConfigFuzzy_FirstRoundThenAdditionsAndRemovals(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.publishConfig(t, "route-a")
		n.publishConfig(t, "other")
		n.change(t, true, service("route-service"))
		c := n.joinWith(t, javaSDK, "config")
		require.Equal(t, configFuzzyOK, c.watchConfigs(t, "public>>*>>route-*", starting))
		require.Equal(t, []string{"init 1/1 route-a+g+public +"}, words(c.notices(t, true)))
		require.Equal(t, []string{"finish 0/0"}, words(c.notices(t, true)))

		n.publishConfig(t, "route-b")
		n.removeConfig(t, "route-a")
		n.removeConfig(t, "other")
		require.Equal(t, []string{"route-b+g+public +", "route-a+g+public -"}, words(c.notices(t, true)))

		c.call(t, wire.TypeConfigPublish, `{"group":"g","dataId":"route-b","content":"new"}`)
		c.call(t, wire.TypeConfigPublish, `{"group":"g","dataId":"route-c","content":"x","additionMap":{"tag":"blue"}}`)
		pass(time.Minute)
		require.Empty(t, c.notices(t, true), "neither a new content nor a gray release adds a name")

		cancel := `{"groupKeyPattern":"public>>*>>route-*","watchType":"CANCEL_WATCH"}`
		require.Equal(t, configFuzzyOK, c.call(t, wire.TypeConfigFuzzyWatch, cancel))
		n.removeConfig(t, "route-b")
		require.Empty(t, c.notices(t, true))
	}, limits(20, 500))
}

func TestConfigFuzzy_ChangesNameAPatternThatClientsCannotMatch(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		const pattern = "public>>g>>a*z"
		c := n.join(t)
		require.Equal(t, configFuzzyOK, c.watchConfigs(t, pattern, ""))
		n.publishConfig(t, "abz")
		pass(0)
		got := c.notices(t, true)
		require.Equal(t, []string{"diff 1/1 abz+g+public +"}, words(got))
		require.Equal(t, pattern, got[0].Pattern)
		n.removeConfig(t, "abz")
		require.Equal(t, []string{"diff 1/1 abz+g+public -"}, words(c.notices(t, true)))
	}, limits(20, 500))
}

func TestConfigFuzzy_ReconnectedClientKeepsWhatIsNotImportedYet(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		for _, id := range []string{"kept", "new", "removed"} {
			n.publishConfig(t, id)
		}
		n.removeConfig(t, "removed")
		c := n.join(t)
		c.watchConfigs(t, "public>>g>>*", `,"receivedGroupKeys":["kept+g","removed+g+public","unknown+g+public","nonsense"]`)
		require.Equal(t, []string{"diff 1/1 new+g+public + removed+g+public -"}, words(c.notices(t, true)))
	}, limits(20, 500))
}

func TestConfigFuzzy_ReconnectedClientLosesWhatARestoreHasDropped(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.publishConfig(t, "kept")
		restored := consistency.Update{RecordKey: consistency.RestoredRecord(), Value: []byte("1")}
		require.NoError(t, n.router.Direct().Update(t.Context(), restored))
		c := n.join(t)
		c.watchConfigs(t, "public>>g>>*", `,"receivedGroupKeys":["kept+g+public","later+g+public"]`)
		require.Equal(t, []string{"diff 1/1 later+g+public -"}, words(c.notices(t, true)))
	}, limits(20, 500))
}

func TestConfigFuzzy_GrowthBeyondTheLimitIsReported(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.publishConfig(t, "a")
		c := n.join(t)
		require.Equal(t, configFuzzyOK, c.watchConfigs(t, "public>>g>>*", starting))
		require.Empty(t, n.status().Notices)
		n.publishConfig(t, "b")
		notice := problemtest.Await(t, n.status, "client-mistake")
		require.Contains(t, notice.Text, "configurations public>>g>>* has exceeded `--fuzzy-matches`")
	}, limits(1, 1))
}

func TestConfigFuzzy_IsRefusedWhileTheDataMayBeLost(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		const refusal = `ConfigFuzzyWatchResponse {"resultCode":500,"errorCode":503`
		c := n.join(t)
		require.Contains(t, c.watchConfigs(t, "public>>g>>*", `,"receivedGroupKeys":["a+g+public"]`), refusal)
		require.Contains(t, c.watchConfigs(t, "public>>g>>*", starting), refusal, "an empty first round would be wrong")
		require.Empty(t, c.notices(t, true))
		n.publishConfig(t, "a")
		require.Equal(t, configFuzzyOK, c.watchConfigs(t, "public>>g>>*", starting))
	}, limits(20, 500))
}

func TestConfigFuzzy_HasItsOwnLimits(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		n.publishConfig(t, "a")
		n.publishConfig(t, "b")
		c := n.join(t)
		require.Equal(t, fuzzyOK, c.fuzzy(t, "WATCH", "public>>g>>*", ""))
		const refusal = `ConfigFuzzyWatchResponse {"resultCode":500,"errorCode":`
		require.Contains(t, c.watchConfigs(t, "public>>g>>*", starting), refusal+"50311")
		require.Equal(t, []string{"init 1/1 a+g+public +"}, words(c.notices(t, false)))
		require.Contains(t, c.watchConfigs(t, "public>>g>>a*", starting), refusal+"50310")
		require.Len(t, problemtest.Find(n.status(), "client-mistake"), 2, "one for each limit")
		require.Contains(t, c.watchConfigs(t, "public>>g", starting), refusal+"400")

		n.change(t, true, service("s"))
		require.Equal(t, []string{"public@@g@@s+"}, words(c.notices(t, false)), "the same pattern of services stays")
	}, limits(1, 1))
}

func TestConfigFuzzy_RevealsNoNameWithoutPermission(t *testing.T) {
	bubble(t, func(t *testing.T, n *node) {
		cfg, ctx := access.Config{Anonymous: access.AnonymousNone, TokenTTL: time.Hour}, t.Context()
		n.useGuard(access.New(cfg, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
		require.NoError(t, n.guard.AddRule(ctx, n.router.Direct(), "routes", "public:g:config/route-*", "r"))
		require.NoError(t, n.guard.AddRule(ctx, n.router.Direct(), "services", "public:*:naming/*", "r"))
		require.NoError(t, n.guard.AddUser(ctx, "gateway", "", "routes", "services"))
		secret, err := n.guard.AddSecret(ctx, "gateway")
		require.NoError(t, err)
		login, c := map[string]string{"accessToken": secret}, n.join(t)
		n.publishConfig(t, "secret")

		for _, pattern := range []string{"public>>g>>*", "public>>*>>route-*", "public>>g>>route*", "*>>g>>route-*"} {
			code, _ := c.with(t, login, wire.TypeConfigFuzzyWatch, watchBody(pattern, starting))
			require.Equal(t, 403, code, pattern)
		}
		cancel := `{"groupKeyPattern":"public>>g>>*","watchType":"CANCEL_WATCH"}`
		code, _ := c.with(t, login, wire.TypeConfigFuzzyWatch, cancel)
		require.Zero(t, code, "the SDK repeats a refused cancellation for ever")
		probe := `,"receivedGroupKeys":["secret+g+public"]`
		code, _ = c.with(t, login, wire.TypeConfigFuzzyWatch, watchBody("public>>g>>route-*", probe))
		require.Zero(t, code)
		pass(first)
		require.Empty(t, c.notices(t, true))

		require.NoError(t, n.guard.Revoke(ctx, n.router.Direct(), "gateway", "routes"))
		n.publishConfig(t, "route-a")
		problemtest.Await(t, n.status, "access-lost")
		require.Empty(t, c.notices(t, true))
		require.NoError(t, n.guard.Grant(ctx, n.router.Direct(), "gateway", "routes"))
		problemtest.AwaitEnd(t, n.status, "access-lost")
		require.Equal(t, []string{"route-a+g+public +"}, words(c.notices(t, true)))
	}, limits(20, 500))
}
