package grpcapi

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/watch"
)

func listenTo(ids ...string) string {
	return `{"configListenContexts":[{"group":"g","md5":"","dataId":"` + strings.Join(ids, `"},{"group":"g","md5":"","dataId":"`) + `"}]}`
}

func (n *node) publishConfig(t *testing.T, id string) {
	t.Helper()
	_, err := n.configs.Set(t.Context(), naming.ServiceKey{Namespace: "public", Group: "g", Name: id}, appconfig.Config{Content: "1"}, appconfig.Write{})
	require.NoError(t, err)
}

// configNotices returns the notices about configurations of the next second.
func (c *client) configNotices() (text string) {
	time.Sleep(time.Second)
	var all []string
	for _, p := range c.messages() {
		if p.Type == wire.TypeConfigNotify {
			all = append(all, string(p.JSON()))
		}
	}
	return strings.Join(all, "\n")
}

func TestConfigListen_SkipsInvalidMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		c := n.join(t)
		require.Contains(t, c.call(t, wire.TypeConfigListen, listenTo("规则.yaml", "good", "")), `"success":true`)
		n.publishConfig(t, "good")
		require.Contains(t, c.configNotices(), `"good"`)
		require.Contains(t, c.call(t, wire.TypeConfigListen, listenTo("规则.yaml")), `"errorCode":400`)
	})
}

func TestConfigListen_NotifiesOncePermitted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		ctx := t.Context()
		n.useGuard(access.New(access.Config{Anonymous: access.AnonymousNone, TokenTTL: time.Hour}, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
		require.NoError(t, n.guard.AddRule(ctx, n.router.Direct(), "team", "public:g:config/a", "r"))
		require.NoError(t, n.guard.AddUser(ctx, "shop", "", "team"))
		secret, err := n.guard.AddSecret(ctx, "shop")
		require.NoError(t, err)
		n.publishConfig(t, "before")
		c := n.join(t)
		code, _ := c.with(t, map[string]string{"accessToken": secret}, wire.TypeConfigListen, listenTo("a", "before", "meanwhile", "after"))
		require.Zero(t, code)
		n.publishConfig(t, "meanwhile")
		require.Empty(t, c.configNotices())

		require.NoError(t, n.guard.AddRule(ctx, n.router.Direct(), "team", "public:g:config/*", "r"))
		n.publishConfig(t, "after")
		notices := c.configNotices()
		for _, id := range []string{"before", "meanwhile", "after"} {
			require.Contains(t, notices, id)
		}
	})
}

func TestConfigListen_LimitSparesRenewalsAndRemovals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t).join(t)
		require.Contains(t, c.call(t, wire.TypeConfigListen, listenTo("a")), `"success":true`)
		known := make([]watch.Known, maxListeners-1)
		for i := range known {
			known[i].Key.Name = strconv.Itoa(i)
		}
		w, err := c.n.all()[0].configWatcher(c.n.configs, "")
		require.NoError(t, err)
		w.Listen(t.Context(), known)
		require.Contains(t, c.call(t, wire.TypeConfigListen, listenTo("b")), "the limit of listeners is 200000")
		require.Contains(t, c.call(t, wire.TypeConfigListen, listenTo("a")), `"success":true`)
		require.Contains(t, c.call(t, wire.TypeConfigListen, `{"listen":false,`+listenTo("a")[1:]), `"success":true`)
		require.Contains(t, c.call(t, wire.TypeConfigListen, listenTo("b")), `"success":true`)
	})
}

func TestConfigPublish_RepairsNoText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t).join(t)
		for content, ok := range map[string]bool{
			"M\xfcnchen": false, `M\udcfcnchen`: false, `\ud83d`: false, `\ud83d\u0041`: false, `\\\ud83d`: false,
			`\ud83d\ude00`: true, `\\ud83d`: true, `\ufffd 中\n`: true,
		} {
			answer := c.call(t, wire.TypeConfigPublish, `{"dataId":"a","group":"g","content":"`+content+`"}`)
			require.Contains(t, answer, `"success":`+strconv.FormatBool(ok), content)
			require.Equal(t, !ok, strings.Contains(answer, "UTF-8"), answer)
		}
	})
}
