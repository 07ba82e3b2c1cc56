package adminapi

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/watch"
)

func TestListeners_OfAnAddressArePagedAndOnlyTheReadableOnes(t *testing.T) {
	n := guarded(t)
	var known []watch.Known
	for _, k := range [][2]string{{"public", "secret"}, {"shop", "a"}, {"shop", "b"}, {"shop", "c"}, {"shop", "d"}} {
		known = append(known, watch.Known{Key: naming.ServiceKey{Namespace: k[0], Group: naming.DefaultGroup, Name: k[1]}})
	}
	for address, list := range map[string][][]watch.Known{"127.0.0.7": {known, known[1:2]}, "127.0.0.8": {known}} {
		for _, one := range list {
			w := n.backend.Configs.Notices().Watch(func() {}, nil)
			w.Identify(appconfig.Client{Address: address})
			w.Listen(t.Context(), one)
		}
	}
	shop := n.login(t, "shop")
	var names []string
	for after, more := "", true; more; more = after != "" {
		var page api.List[api.ConfigListener]
		answer := n.do(t, "GET "+prefix+"configs/listeners?address=127.0.0.7&namespace=*&size=1&after="+after, shop, nil)
		require.NoError(t, json.Unmarshal([]byte(answer.body), &page))
		require.Equal(t, 5, page.Total, answer.body)
		names, after = append(names, page.Items[0].DataID), page.Next
	}
	require.Equal(t, []string{"a", "a", "b", "c", "d"}, names)

	for request, status := range map[string]int{
		"config/listeners?dataId=secret":                         http.StatusForbidden,
		"configs/listeners?address=127.0.0.7":                    http.StatusForbidden,
		"configs/releases":                                       http.StatusForbidden,
		"config/release?dataId=secret":                           http.StatusForbidden,
		"config/listeners?namespace=shop&dataId=a":               http.StatusOK,
		"config/listeners?namespace=shop&dataId=typo":            http.StatusNotFound,
		"config/listeners?namespace=shop&dataId=a&after=eA":      http.StatusBadRequest,
		"configs/listeners?namespace=shop&address=127.0.0.7:443": http.StatusBadRequest,
	} {
		require.Equal(t, status, n.do(t, "GET "+prefix+request, shop, nil).status, request)
	}
}

func TestMatchRelease_CountsListenersAndRefusesWhatAPublicationWould(t *testing.T) {
	n := guarded(t)
	w := n.backend.Configs.Notices().Watch(func() {}, nil)
	w.Identify(appconfig.Client{Address: "127.0.0.7"})
	w.Listen(t.Context(), []watch.Known{{Key: naming.ServiceKey{Namespace: "shop", Group: naming.DefaultGroup, Name: "a"}}})
	shop := n.login(t, "shop")
	match := func(query string) response {
		return n.do(t, "GET "+prefix+"config/release/match?dataId=a&"+query, shop, nil)
	}
	require.JSONEq(t, `{"listeners":1,"selected":1,"overridden":0}`, match("namespace=shop&addresses=127.0.0.0/24").body)
	require.Equal(t, http.StatusForbidden, match("tag=blue").status)
	for rule, words := range map[string]string{
		"": "no rule", "addresses=127.0.0.*": "127.0.0.*", "labels=zone": "KEY=VALUE", "tag=a&labels=b=c": "more than one",
	} {
		match("namespace=shop&"+rule).requireError(t, http.StatusBadRequest, api.CodeInvalid, words)
	}
}
