package client

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/naming"
)

func TestRedirect_ThatChangesTheMethodIsARefusal(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("{}")) }))
	defer node.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, node.URL+r.URL.RequestURI(), http.StatusMovedPermanently)
	}))
	defer proxy.Close()
	admin, err := NewAdmin(proxy.URL, "", "")
	require.NoError(t, err)
	ctx, errs := t.Context(), make(map[string]error)

	require.NoError(t, admin.call(ctx, http.MethodGet, "/nacos/v1/ns/instance", nil, nil))
	errs["call"] = admin.call(ctx, http.MethodDelete, "/nacos/v1/ns/instance", nil, nil)
	_, errs["change"] = admin.ChangeConfig(ctx, naming.ServiceKey{Name: "a"}, api.ConfigChange{})
	_, errs["import"] = admin.ImportConfigs(ctx, api.ImportQuery{}, strings.NewReader("zip"))
	_, errs["restore"] = admin.RestoreSnapshot(ctx, strings.NewReader("backup"), false)
	_, errs["login"] = admin.WithNacosLogin(ctx, "nacos", "password")

	sdk := &Client{http: proxy.Client()}
	at := server{scheme: "http", host: "127.0.0.1", port: proxy.Listener.Addr().(*net.TCPAddr).Port}
	errs["register"] = sdk.send(ctx, at, http.MethodPost, "/v1/ns/instance", url.Values{}, "", nil)
	errs["long poll"] = sdk.send(ctx, at, http.MethodPost, "/v1/cs/configs/listener", url.Values{}, "", &rawCall{long: true})

	for name, err := range errs {
		require.ErrorContains(t, err, "redirected to "+node.URL+"/", name)
		require.NotContains(t, err.Error(), "outcome unknown", name)
		require.NotErrorAs(t, err, new(*url.Error), name)
		require.False(t, LacksRoute(err), name)
	}
	require.True(t, final(errs["register"]), "the SDK does not repeat it")
}
