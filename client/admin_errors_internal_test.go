package client

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRefusal_WithoutALoginNamesTheCommand(t *testing.T) {
	c := &Admin{base: &url.URL{Host: "n1"}}
	err := c.refusal(http.StatusForbidden, []byte("user not found! Without a login, this machine may only read: use --data-dir, or log in"))
	require.EqualError(t, err, "n1 answered 403 Forbidden: Without a login, this machine may only read: use --data-dir, or log in with `rollcall login USER`")
}
