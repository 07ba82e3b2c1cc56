package client

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRedirect_ThatChangesTheMethodIsARefusal(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("{}")) }))
	defer node.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, node.URL+r.URL.RequestURI(), http.StatusMovedPermanently)
	}))
	defer proxy.Close()
	ctx, errs := t.Context(), make(map[string]error)
	sdk := &Client{http: proxy.Client()}
	at := server{scheme: "http", host: "127.0.0.1", port: proxy.Listener.Addr().(*net.TCPAddr).Port}
	errs["register"] = sdk.send(ctx, at, http.MethodPost, "/v1/ns/instance", url.Values{}, "", nil)
	errs["long poll"] = sdk.send(ctx, at, http.MethodPost, "/v1/cs/configs/listener", url.Values{}, "", &rawCall{long: true})

	for name, err := range errs {
		require.ErrorContains(t, err, "redirected to "+node.URL+"/", name)
		require.NotErrorAs(t, err, new(*url.Error), name)
	}
	require.True(t, final(errs["register"]), "the SDK does not repeat it")
}
