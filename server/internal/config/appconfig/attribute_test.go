package appconfig_test

import (
	"maps"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/admin/admintest"
	"rollcall/internal/config/attribute"
	"rollcall/server/internal/config/appconfig"
)

func TestAttributeAll_EachStructHasEachAttribute(t *testing.T) {
	t.Parallel()
	require.Len(t, attribute.All(), reflect.TypeFor[attribute.Values]().NumField())
	for _, a := range attribute.All() {
		require.NotNil(t, a.Optional(new(attribute.Values)), "add %s to attribute.Values", a.Field)
		require.NotNil(t, a.Optional(new(api.ConfigChange)), "add %s to api.ConfigChange", a.Field)
		for _, holder := range []any{new(appconfig.Config), new(api.ConfigState), new(admintest.ConfigDetails)} {
			require.NotNil(t, a.Text(holder), "add %s to %T", a.Field, holder)
		}
		for holder, name := range map[reflect.Type]string{
			reflect.TypeFor[api.ConfigState](): a.Name, reflect.TypeFor[api.ConfigChange](): a.Name, reflect.TypeFor[admintest.ConfigDetails](): a.Key,
		} {
			f, _ := holder.FieldByName(a.Field)
			require.Regexp(t, "^"+name+"(,|$)", f.Tag.Get("json"), "%v.%s", holder, a.Field)
		}
	}
}

func TestAttributeValues_ApplyKeepsWhatIsNotGiven(t *testing.T) {
	t.Parallel()
	c := appconfig.Config{Content: "a", App: "shop", Tags: "x", Use: "u"}
	attribute.Given(&api.ConfigChange{Tags: new(""), Schema: new("s")}).Apply(&c)
	require.Equal(t, appconfig.Config{Content: "a", App: "shop", Use: "u", Schema: "s"}, c)

	attribute.FromParams(map[string]string{"desc": "d", "description": "ignored"}).Apply(&c)
	require.Equal(t, appconfig.Config{Content: "a", Description: "d"}, c)
}

func TestAttributeOf_LeavesOutWhatTheStructLacks(t *testing.T) {
	t.Parallel()
	require.Len(t, maps.Collect(attribute.Of(new(appconfig.Config)).All()), len(attribute.All()))
	require.Equal(t, attribute.Values{App: new("shop"), Tags: new("")}, attribute.Of(&struct{ App, Tags string }{App: "shop"}))
}
