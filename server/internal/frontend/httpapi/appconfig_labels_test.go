package httpapi

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/gray"
)

const grayOfA = "/nacos/v3/admin/cs/config/gray" + keyA

// publishLabeled returns the request that publishes a gray release of the configuration a.
func publishLabeled(name, rule, content string) string {
	return "POST " + grayOfA + "&" + url.Values{
		"grayName": {name}, "grayRuleExp": {rule}, "grayVersion": {"1.1.0"}, "content": {content},
	}.Encode()
}

// contentFor returns the content of the configuration a for a client with some labels.
func (n *node) contentFor(t *testing.T, labels map[string]string) string {
	t.Helper()
	v, err := n.backend.Configs.GetFor(t.Context(), keyAt("public/g/a"), appconfig.Client{Labels: labels})
	require.NoError(t, err)
	return v.Content
}

func TestGrayByLabel_IsPublishedReadAndStoppedByItsName(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	east := map[string]string{"zone": "east"}
	n.ok(t, "POST "+grayOfA+"&content=2&grayName=东&grayVersion=1.0.0&grayRuleExp=zone%3Deast")
	require.Equal(t, []string{"2", "1"}, []string{n.contentFor(t, east), n.contentFor(t, nil)})
	for _, name := range []string{"东", "label_zone=east"} {
		got := result[fieldsV3](t, n, grayOfA+"&grayName="+name)
		require.Equal(t, []string{"2", name}, []string{got.Content, got.GrayName})
		require.JSONEq(t, `{"type":"tagv2","version":"1.0.0","expr":"zone=east","priority":0}`, got.GrayRule)
	}

	stale := n.do(t, publishLabeled("东", "zone=east", "3"), http.Header{"Casmd5": {gray.SumOf("1").String()}}, nil)
	require.Equal(t, http.StatusConflict, stale.status)
	n.ok(t, publishLabeled("东", "zone=east", "3")+"&changeMessage=why", "casMd5", gray.SumOf("2").String())
	// A change with the command line keeps the name.
	w := appconfig.Write{Rule: appconfig.Rule{Labels: "zone=east"}, Note: "by hand"}
	_, err := n.backend.Configs.Set(t.Context(), keyAt("public/g/a"), appconfig.Config{Content: "4"}, w)
	require.NoError(t, err)
	require.Equal(t, "4", result[fieldsV3](t, n, grayOfA+"&grayName=东").Content)

	for range 2 {
		n.ok(t, "DELETE "+grayOfA+"&grayName=东")
	}
	require.Equal(t, "1", n.contentFor(t, east))
	require.Equal(t, http.StatusNotFound, n.do(t, "GET "+grayOfA+"&grayName=东", nil, nil).status)

	rows := result[page[fieldsV3]](t, n, "/nacos/v3/admin/cs/history/list"+keyA).PageItems
	for i, message := range []string{"", "by hand", "why", ""} {
		row := result[fieldsV3](t, n, "/nacos/v3/admin/cs/history"+keyA+"&nid="+rows[i].ID)
		require.Equal(t, []string{"东", message}, []string{row.GrayName, row.ChangeMessage})
		require.Regexp(t, `"gray_name":"东".*tagv2`, row.ExtInfo)
	}
}

func TestGrayByLabel_ANoteCannotTakeTheNameOfAnotherRelease(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	n.ok(t, publishLabeled("east", "zone=east", "2"))
	w := appconfig.Write{Rule: appconfig.Rule{Labels: "user=1"}, Note: "grayName=east"}
	_, err := n.backend.Configs.Set(t.Context(), keyAt("public/g/a"), appconfig.Config{Content: "3"}, w)
	require.NoError(t, err)
	n.ok(t, "DELETE "+grayOfA+"&grayName=east")
	require.Equal(t, "1", n.contentFor(t, map[string]string{"zone": "east"}))
	require.Equal(t, "3", n.contentFor(t, map[string]string{"user": "1"}))
	require.Equal(t, http.StatusNotFound, n.do(t, "GET "+grayOfA+"&grayName=east", nil, nil).status)
}

func TestGrayByLabel_Conjunction_NeedsAllLabels(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	n.ok(t, publishLabeled("both", "", "2")+"&grayMatchRuleExp="+url.QueryEscape(" zone = east && tier=web"))
	require.Equal(t, "1", n.contentFor(t, map[string]string{"zone": "east"}))
	require.Equal(t, "2", n.contentFor(t, map[string]string{"zone": "east", "tier": "web"}))
	require.JSONEq(t, `{"type":"tagv2","version":"1.1.0","expr":"tier=web&&zone=east","priority":0}`,
		result[fieldsV3](t, n, grayOfA+"&grayName=both").GrayRule)
	n.ok(t, "DELETE /nacos/v3/admin/cs/config"+keyA+"&tag=both")
	require.Equal(t, "1", n.contentFor(t, map[string]string{"zone": "east", "tier": "web"}))
}

func TestGrayByLabel_WhatCannotBeExpressed_IsRefused(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	n.ok(t, publishLabeled("east", "zone=east", "2"))
	for _, c := range []struct{ field, value, code, step string }{
		{"grayRuleExp", "zone=a,b", "20011", "one release for each value"},
		{"grayRuleExp", "zone=a||zone=b", "20011", "one release for each alternative"},
		{"grayRuleExp", "zone=a&&zone=b", "20011", "once"},
		{"grayRuleExp", "zone!=a", "20011", "KEY=VALUE"},
		{"grayRuleExp", "zone=a&&", "20011", "KEY=VALUE"},
		{"grayRuleExp", "ClientIp=127.0.0.1", "20011", "betaIps"},
		{"grayRuleExp", "Vipserver-Tag=blue", "20011", "parameter tag"},
		{"grayRuleExp", "AppName=shop", "20011", "label of their own"},
		{"grayRuleExp", "zone=east", "20002", "grayName=east"},
		{"grayRuleExp", "tier=web", "20002", "sorts before"},
		{"grayVersion", "1.0.0", "20011", "1.1.0"},
		{"grayVersion", "2.0.0", "20012", "1.1.0"},
		{"grayType", "beta", "20012", "betaIps"},
		{"grayPriority", "5", "20002", "Leave it out"},
		{"grayName", "east", "20002", "Stop it first"},
		{"grayName", "beta", "20002", "another name"},
		{"grayName", "tag_blue", "20002", "another name"},
		{"grayName", "label_zone=west", "20002", "letters"},
		{"grayName", "..", "20002", "letters"},
		{"grayName", strings.Repeat("k", 129), "20002", "128"},
		{"grayName", "", "10000", "grayName"},
		{"grayRuleExp", "", "10000", "grayRuleExp"},
		{"grayVersion", "", "10000", "grayVersion"},
		{"betaIps", "127.0.0.1", "20002", "Leave it out"},
		{"tag", "blue", "20002", "Leave it out"},
	} {
		form := url.Values{"content": {"3"}, "grayName": {"west"}, "grayRuleExp": {"zone=west&&tier=web"}, "grayVersion": {"1.1.0"}}
		form.Set(c.field, c.value)
		r := n.do(t, "POST "+grayOfA, nil, form)
		require.Equal(t, http.StatusBadRequest, r.status, c)
		require.Contains(t, r.body, `"code":`+c.code, c)
		require.Contains(t, r.body, c.step, c)
	}
	history, err := n.backend.Configs.History(keyAt("public/g/a"))
	require.NoError(t, err)
	require.Len(t, history, 2)

	n.ok(t, publishLabeled("all-web", "tier=web", "3"))
	n.ok(t, publishLabeled("a-west", "zone=west&&tier=web", "4"))
	require.Equal(t, "3", n.contentFor(t, map[string]string{"zone": "east", "tier": "web"}))
}

func TestGrayByName_ReachesEveryKindOfRelease(t *testing.T) {
	n := start(t)
	n.publishConfigs(t, "a")
	for _, rule := range []appconfig.Rule{{Addresses: "127.0.0.7"}, {Tag: "blue"}, {Labels: "tier=web,zone=a"}} {
		_, err := n.backend.Configs.Set(t.Context(), keyAt("public/g/a"), appconfig.Config{Content: "2"}, appconfig.Write{Rule: rule})
		require.NoError(t, err)
	}
	r := n.do(t, "GET "+grayOfA+"&grayName=east", nil, nil)
	require.Equal(t, http.StatusNotFound, r.status)
	require.Contains(t, r.body, "beta tag_blue label_tier=web,zone=a")
	n.ok(t, "DELETE "+grayOfA+"&grayName=east") // it stops none of them
	for _, name := range []string{"beta", "tag_blue", "label_zone=a,tier=web"} {
		require.Equal(t, "2", result[fieldsV3](t, n, grayOfA+"&grayName="+name).Content)
		n.ok(t, "DELETE "+grayOfA+"&grayName="+name)
		require.Equal(t, http.StatusNotFound, n.do(t, "GET "+grayOfA+"&grayName="+name, nil, nil).status)
	}
}
