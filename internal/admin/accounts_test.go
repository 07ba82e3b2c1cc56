package admin

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/account"
	"rollcall/internal/endpoint"
)

func TestAddSecretWith_NodeThatIgnoresTheLifetime_KeepsNoToken(t *testing.T) {
	removed := make(chan string, 1)
	release070 := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete {
			removed <- r.URL.Path
		}
		_, _ = io.WriteString(w, `{"secret":"rc_a","address":"n1"}`) // also its proof of identity
	}))
	defer release070.Close()
	c, err := New(release070.URL, "", "test")
	require.NoError(t, err)

	made, err := c.AddSecretWith(t.Context(), endpoint.SecretOwner{User: "ci"})
	require.NoError(t, err)
	require.Equal(t, endpoint.NewSecret{Secret: "rc_a", ID: account.TokenID("rc_a")}, made)
	require.Empty(t, removed)

	_, err = c.AddSecretWith(t.Context(), endpoint.SecretOwner{User: "ci", TTL: new("1h")})
	require.ErrorContains(t, err, "upgrade it first")
	require.Equal(t, "/rollcall/v1/secrets/"+made.ID, <-removed)
}
