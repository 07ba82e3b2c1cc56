package admin

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/protocol/httpcall"
	"rollcall/naming"
)

func TestRefusal_WithoutALoginNamesTheCommand(t *testing.T) {
	c := &Client{base: &url.URL{Host: "n1"}}
	reason := func(r string) http.Header { return http.Header{api.ErrorHeader: {"code=unauthenticated&reason=" + r}} }
	for _, header := range []http.Header{reason(api.ReasonCredentials), nil} { // the Nacos endpoints have no header
		err := c.refusal(http.StatusForbidden, header, []byte("user not found! This machine may only read"))
		require.EqualError(t, err, "n1 answered 403 Forbidden: This machine may only read. "+
			"Log in with `rollcall login USER` or `rollcall login --provider NAME`")
	}
	err := c.refusal(http.StatusForbidden, reason(api.ReasonLoginLimit), []byte("user not found! Wait, then log in"))
	require.NotContains(t, err.Error(), "rollcall login")
}

func TestRefusal_HasCodeAndReasonInEveryStyle(t *testing.T) {
	t.Parallel()
	c := &Client{base: &url.URL{Host: "n1"}}
	for body, reason := range map[string]string{
		`{"code":"unauthenticated","text":"other words","reason":"token-expired"}`:       api.ReasonTokenExpired,
		`{"code":"unauthenticated","text":"the login is missing or wrong"}`:              api.ReasonCredentials,
		`{"status":403,"message":"Code: 401, Message: User not found! Please check it"}`: api.ReasonCredentials,
		"user not found!\n":   api.ReasonCredentials,
		"token invalid!\n":    api.ReasonTokenInvalid,
		"token expired!\n":    api.ReasonTokenExpired,
		"Invalid signature\n": api.ReasonTokenForeign,
	} {
		var e *api.Error
		require.ErrorAs(t, c.refusal(http.StatusForbidden, nil, []byte(body)), &e, body)
		require.Equal(t, api.CodeUnauthenticated, e.Code, body)
		require.Equal(t, reason, e.Reason, body)
	}
	require.NotErrorAs(t, c.refusal(http.StatusBadRequest, nil, []byte("user not found!")), new(*api.Error))

	var e *api.Error
	header := http.Header{api.ErrorHeader: {"code=invalid&reason=length&field=group&value=a+b&limit=128"}}
	require.ErrorAs(t, c.refusal(http.StatusBadRequest, header, []byte("too long\n")), &e)
	require.Equal(t, api.Error{Code: api.CodeInvalid, Text: "too long", Reason: "length", Field: "group", Value: "a b", Limit: 128}, *e)
}

func TestAdmin_WithoutAResponse_ReportsTheHost(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer server.Close()
	c, err := New(server.URL, "", "1")
	require.NoError(t, err)
	_, streamed := c.Authority(t.Context())
	for _, err := range []error{c.DoForm(t.Context(), endpoint.Readyz, nil), streamed} {
		var unanswered *httpcall.NoAnswerError
		require.ErrorAs(t, err, &unanswered)
		require.Equal(t, server.Listener.Addr().String(), unanswered.Host)
	}
}

func TestClient_OnlyAnAnswerWithoutACodeIsNotRollcall(t *testing.T) {
	t.Parallel()
	const page = "<html><body>nginx</body></html>"
	for name, c := range map[string]struct {
		status     int
		code, body string // code is for api.ErrorHeader
		foreign    bool
	}{
		"Nacos":                  {http.StatusNotFound, "", `{"status":404,"error":"Not Found","path":"/x"}`, true},
		"page for any path":      {http.StatusOK, "", page, true},
		"path blocked by proxy":  {http.StatusForbidden, "", page, true},
		"node behind proxy down": {http.StatusBadGateway, "", page, false},
		"unknown subject":        {http.StatusNotFound, "", `{"code":"not-found","text":"no service a"}`, false},
		"form-style endpoint":    {http.StatusNotFound, "code=not-found", "there is no node a", false},
		"no permission":          {http.StatusForbidden, "code=forbidden", "authorization failed!", false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(api.ErrorHeader, c.code)
			w.WriteHeader(c.status)
			_, _ = w.Write([]byte(c.body))
		}))
		t.Cleanup(server.Close)
		cl, err := New(server.URL, "", "test")
		require.NoError(t, err)
		_, ofJSON := cl.Call(t.Context(), endpoint.GetOverview, nil, nil)
		_, ofForm := cl.Nodes(t.Context())
		_, ofDownload := cl.Authority(t.Context())
		errs := []error{ofJSON, ofForm, ofDownload}
		for _, err := range cl.Stream(t.Context(), api.TopicServices) {
			errs = append(errs, err)
		}
		for _, err := range errs {
			require.Error(t, err, name)
			require.Equal(t, c.foreign, errors.Is(err, ErrNotRollcall), "%s: %v", name, err)
			require.Equal(t, c.foreign, strings.Contains(err.Error(), "not a Rollcall node, or a proxy"), name)
		}
	}
}

func TestClient_RedirectThatChangesTheMethodIsARefusal(t *testing.T) {
	t.Parallel()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("{}")) }))
	defer node.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, node.URL+r.URL.RequestURI(), http.StatusMovedPermanently)
	}))
	defer proxy.Close()
	cl, err := New(proxy.URL, "", "")
	require.NoError(t, err)
	ctx, errs := t.Context(), make(map[string]error)

	require.NoError(t, cl.call(ctx, http.MethodGet, "/nacos/v1/ns/instance", nil, nil))
	errs["call"] = cl.call(ctx, http.MethodDelete, "/nacos/v1/ns/instance", nil, nil)
	_, errs["change"] = cl.ChangeConfig(ctx, naming.ServiceKey{Name: "a"}, api.ConfigChange{})
	_, errs["import"] = cl.ImportConfigs(ctx, api.ImportQuery{}, strings.NewReader("zip"))
	_, errs["restore"] = cl.RestoreSnapshot(ctx, strings.NewReader("backup"), false)
	_, errs["login"] = cl.WithNacosLogin(ctx, "nacos", "password")

	for name, err := range errs {
		require.ErrorContains(t, err, "redirected to "+node.URL+"/", name)
		require.NotContains(t, err.Error(), "outcome unknown", name)
		require.NotErrorAs(t, err, new(*url.Error), name)
		require.NotErrorIs(t, err, ErrNotRollcall, name)
	}
}
