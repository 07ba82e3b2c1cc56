package client

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestRefusal_WithoutALoginNamesTheCommand(t *testing.T) {
	c := &Admin{base: &url.URL{Host: "n1"}}
	err := c.refusal(http.StatusForbidden, nil, []byte("user not found! Without credentials, this machine may only read: use --data-dir, or log in"))
	require.EqualError(t, err, "n1 answered 403 Forbidden: Without credentials, this machine may only read: use --data-dir, or log in with `rollcall login USER`")
}

func TestRefusal_HasCodeAndReasonInEveryStyle(t *testing.T) {
	t.Parallel()
	c := &Admin{base: &url.URL{Host: "n1"}}
	for body, reason := range map[string]string{
		`{"code":"unauthenticated","text":"other words","reason":"token-expired"}`:       api.ReasonTokenExpired,
		`{"code":"unauthenticated","text":"the token has expired: log in again"}`:        api.ReasonTokenExpired,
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
	c, err := NewAdmin(server.URL, "", "1")
	require.NoError(t, err)
	_, streamed := c.Authority(t.Context())
	for _, err := range []error{c.Ready(t.Context()), streamed} {
		var unanswered *NoAnswerError
		require.ErrorAs(t, err, &unanswered)
		require.Equal(t, server.Listener.Addr().String(), unanswered.Host)
	}
}
