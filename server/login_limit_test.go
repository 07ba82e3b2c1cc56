package server

import (
	"crypto/rand"
	"strings"
	"testing"

	"rollcall/api"
	"rollcall/internal/testing/providertest"
)

func TestSession_LimitOfTheAddress_IsNoWrongPassword(t *testing.T) {
	t.Parallel()
	n := runNode(t, providersConfig(t, providertest.NewDirectory(t).Settings("dir"), "  timeout: 1m\n"))
	for range 10 {
		requireResponse(t, n, "", publishInShop+"&username=anna&password="+rand.Text(), "^403")
	}
	wait(t, func() bool { // a slow machine earns further attempts
		response, _ := callWith(t, n, "", "POST /rollcall/v1/session", api.Login{User: "ben", Password: rand.Text()})
		return strings.HasPrefix(response, "401") && strings.Contains(response, `"reason":"login-limit"`)
	})
}
