package adminapi

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/watch"
)

// listed returns the data IDs of a list, from pages of two.
func (c configCaller) listed(query string) (names []string) {
	c.t.Helper()
	for after := ""; ; {
		page := askConfigs[api.List[api.ConfigState]](c, "GET configs?size=2&"+query+"&after="+after, "")
		for _, item := range page.Items {
			names = append(names, item.DataID)
		}
		if after = page.Next; after == "" {
			require.Len(c.t, names, page.Total)
			return names
		}
	}
}

// nextMillisecond makes the time of the next change later than that of the last.
func nextMillisecond() {
	for now := time.Now().UnixMilli(); time.Now().UnixMilli() == now; {
		runtime.Gosched()
	}
}

func TestConfigs_Search_IgnoresLetterCase(t *testing.T) {
	c := startConfigs(t)
	for _, name := range []string{"Orders.yaml", "mail.yaml", "reorder"} {
		c.patch(name, `{"content":"1"}`)
	}
	require.Equal(t, []string{"Orders.yaml", "reorder"}, c.listed("q=oRDER"))
	require.Equal(t, []string{"Orders.yaml"}, c.listed("q=order*"))
	require.Equal(t, []string{"reorder"}, c.listed("dataId=*order*"))
	require.Empty(t, c.listed("q=%3F"))
}

func TestConfigs_SortedByChange_FollowTheTimeThatTheyShow(t *testing.T) {
	c := startConfigs(t)
	for _, name := range []string{"c", "a", "e", "b", "d"} {
		nextMillisecond()
		c.patch(name, fmt.Sprintf(`{"content":"1","app":"%t"}`, name != "b"))
	}
	nextMillisecond()
	c.release("c", "2")
	require.Equal(t, []string{"d", "b", "e", "a", "c"}, c.listed("sort=changed"))
	require.Equal(t, []string{"d", "e", "a", "c"}, c.listed("sort=changed&app=true"))
	byName := askConfigs[api.List[api.ConfigState]](c, "GET configs?size=1", "")
	c.ask("GET configs?sort=changed&after="+byName.Next, "").requireError(t, 400, api.CodeInvalid, "same sort")
	c.ask("GET configs?sort=size", "").requireError(t, 400, api.CodeInvalid, "name or changed")
}

func TestConfigs_Removed_HaveTheirRemovalAndTheVersionToRestore(t *testing.T) {
	c := startConfigs(t)
	remover := c.as("anna", "public:*:*", "rw")
	for _, name := range []string{"a", "hidden&group=H", "b"} {
		nextMillisecond()
		c.patch(name, `{"content":"1","app":"shop"}`)
		c.release("b", name)
		askConfigs[api.ConfigChanged](remover, "DELETE config?note=unused&dataId="+name, "")
	}
	c.patch("kept", `{"content":"1"}`)
	require.Equal(t, []string{"b", "hidden", "a"}, c.listed("removed=true&sort=changed&app=shop"))
	require.Equal(t, []string{"a", "b"}, c.as("team", "public:DEFAULT_GROUP:*", "r").listed("removed=true&namespace=*"))
	b := askConfigs[api.List[api.ConfigState]](c, "GET configs?removed=true&q=B", "").Items[0]
	require.Equal(t, []any{"removed", "anna", "unused", int64(5), int64(3), ""}, []any{b.Action, b.User, b.Note, b.Number, b.Restorable, b.MD5})

	askConfigs[api.ConfigChanged](c, "POST config/restore?dataId=b", `{"number":3,"ifNumber":0}`)
	require.Equal(t, []string{"a", "hidden"}, c.listed("removed=true"))
	c.ask("GET configs?removed=true&gray=true", "").requireError(t, 400, api.CodeInvalid, "combined with gray")
}

func TestConfigs_Listeners_AreCountedOnRequest(t *testing.T) {
	c := startConfigs(t)
	c.patch("a", `{"content":"1"}`)
	c.patch("b", `{"content":"1"}`)
	k := naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: naming.DefaultGroup, Name: "b"}
	for range 2 {
		c.backend.Configs.Notices().Watch(func() {}, nil).Listen(t.Context(), []watch.Known{{Key: k}})
	}
	items := askConfigs[api.List[api.ConfigState]](c, "GET configs?listeners=true", "").Items
	require.Equal(t, []*int{new(0), new(2)}, []*int{items[0].ListenerCount, items[1].ListenerCount})
	require.NotContains(t, c.ask("GET configs", "").body, "listenerCount")
}

func TestConfigValues_AreThoseOfReadableConfigurations(t *testing.T) {
	c := startConfigs(t)
	c.patch("a&group=G", `{"content":"1","app":"Shop","tags":"eu, db"}`)
	c.patch("b&group=G", `{"content":"1","tags":"eu"}`)
	c.patch("c&group=H", `{"content":"1","app":"mail"}`)
	values := func(c configCaller, query string) string {
		return fmt.Sprint(askConfigs[api.List[api.ConfigValue]](c, "GET configs/values?field="+query, "").Items)
	}
	require.Equal(t, "[{G} {H}]", values(c, "group"))
	require.Equal(t, "[{db} {eu}]", values(c, "tag"))
	require.Equal(t, "[{Shop}]", values(c, "app&q=sH"))
	require.Equal(t, "[{mail}]", values(c.as("team", "public:H:*", "r"), "app"))
	c.ask("GET configs/values?field=type", "").requireError(t, 400, api.CodeInvalid, "group, app or tag")
}
