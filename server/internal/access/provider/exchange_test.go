package provider

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/providertest"
)

// endpoint replaces the responses of an issuer at one path. The status 0 stands for a timeout.
type endpoint struct {
	http.RoundTripper
	path, body string
	status     int
	basic      []bool // for each request, whether it had basic authentication
}

func replace(i *issuer, path string, status int, body string) *endpoint {
	e := &endpoint{RoundTripper: transport{i.Config}, path: path, status: status, body: body}
	i.client.Transport = e
	return e
}

func (e *endpoint) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path != e.path {
		return e.RoundTripper.RoundTrip(r)
	}
	e.basic = append(e.basic, r.Header.Get("Authorization") != "")
	if e.status == 0 {
		return nil, context.DeadlineExceeded
	}
	return &http.Response{StatusCode: e.status, Body: io.NopCloser(strings.NewReader(e.body))}, nil
}

func TestFinish_SendsACodeOnce_AndReportsTheCause(t *testing.T) {
	issuer := providertest.NewIssuer(t)
	for _, c := range []struct {
		methods    string
		status     int
		code, want string
		basic      []bool // of two logins
	}{
		{"", 0, "", "raise timeout", []bool{true, true}},
		{"", 503, "server_error", "is unavailable", []bool{true, true}},
		{"client_secret_post", 400, "invalid_grant", "refuses the code", []bool{false, false}},
		{"client_secret_basic", 401, "invalid_client", "refuses the client", []bool{true, true}},
		{"client_secret_post client_secret_basic", 401, "invalid_client", "refuses the client", []bool{true, false}},
	} {
		issuer.Announce(claims{"token_endpoint_auth_methods_supported": strings.Fields(c.methods)})
		s := newSet(t, memoryStore{}, issuer.People("corp", consoleURL))
		e := replace(s.issuer("corp"), "/token", c.status, `{"error":"`+c.code+`"}`)
		for range 2 {
			_, err := s.Finish(t.Context(), logIn(t, s, issuer))
			require.ErrorContains(t, err, c.want)
		}
		require.Equal(t, c.basic, e.basic, c)
	}
}

func TestFinish_NeedsTheIssuerInTheCallback_IfAnnounced(t *testing.T) {
	issuer := providertest.NewIssuer(t)
	for _, announced := range []bool{false, true} {
		issuer.Announce(claims{"authorization_response_iss_parameter_supported": announced})
		s := newSet(t, memoryStore{}, issuer.People("corp", consoleURL))
		l := logIn(t, s, issuer)
		l.Callback = strings.Replace(l.Callback, "iss=", "other=", 1)
		_, err := s.Finish(t.Context(), l)
		require.Equal(t, announced, err != nil, err)
	}
}

func TestReadFile_IssuerHasATimeout_AndItsReleasedFingerprint(t *testing.T) {
	const ci = "ci:\n  type: jwt\n  issuer: https://127.0.0.1\n  audience: rollcall\n"
	corp := "corp:\n  type: oidc\n  issuer: https://127.0.0.1\n  client-id: rollcall\n  console-url: " + consoleURL +
		"\n  client-secret-file: " + providertest.File(t, "secret")
	configs, err := ReadFile(providertest.File(t, ci, corp))
	require.NoError(t, err)
	require.Equal(t, []string{"ci:de93b958f5d4", "corp:994285dddf0d"}, (&Set{configs: configs}).Fingerprints())
	_, err = ReadFile(providertest.File(t, ci, "  timeout: 20s\n", corp, "\n  timeout: 20s"))
	require.NoError(t, err)
	_, err = ReadFile(providertest.File(t, ci, "  timeout: 1ns"))
	require.ErrorContains(t, err, "at least 1ms")
}
