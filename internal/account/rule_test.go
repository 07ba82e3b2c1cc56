package account

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/ai/layout"
	"rollcall/naming"
)

func TestRule_OfAServerCoversOnlyWhatBelongsToIt(t *testing.T) {
	key := func(group, name string) naming.ServiceKey {
		return naming.ServiceKey{Namespace: "public", Group: group, Name: name}
	}
	for _, x := range []struct {
		resource, kind string
		key            naming.ServiceKey
		want           bool
	}{
		{"public:*:ai/weather", KindConfig, layout.Subject("public", "weather"), true},
		{"public:DEFAULT_GROUP:ai/weather", KindConfig, layout.Subject("public", "weather"), true},
		{"public:*:ai/weather", KindConfig, layout.Subject("public", "weather2"), false},
		{"public:*:ai/weather", KindConfig, layout.Subject("prod", "weather"), false},
		{"public:*:ai/weather", KindConfig, key("DEFAULT_GROUP", "weather"), false},
		{"public:*:ai/weather", KindConfig, key("DEFAULT_GROUP", "weather::1"), false},
		{"public:*:ai/*", KindConfig, key("*", "*"), false},
		{"public:*:ai/weather", KindNaming, key("team", "weather::1"), true},
		{"public:DEFAULT_GROUP:ai/weather", KindNaming, key(layout.ServerEndpoints, "weather::1"), true},
		{"public:DEFAULT_GROUP:ai/weather", KindNaming, key("team", "weather::1"), false},
		{"public:*:ai/weather", KindNaming, key("DEFAULT_GROUP", "weather"), false},
		{"public:*:ai/*", KindNaming, key("*", "*"), false},
		{"public:*:ai/trip_2", KindNaming, layout.AgentService("public", "trip_2", "1"), true},
		{"public:*:config/weather", KindConfig, layout.Subject("public", "weather"), false},
		{"public:*:naming/*", KindConfig, layout.Subject("public", "weather"), false},
	} {
		rule, err := ParseRule(x.resource, "rw")
		require.NoError(t, err)
		require.Equal(t, x.resource, rule.Describe().Resource)
		require.Equal(t, x.want, rule.Covers(x.kind, x.key, true), "%s on the %s %s", x.resource, x.kind, x.key)
	}
}
