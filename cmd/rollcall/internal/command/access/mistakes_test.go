package access_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestRoleAllow_RefusesImpossibleNamespaces_AndPointsOutUnknownOnes(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.OK("namespace", "add", "shop-prod", "--name", "Storefront")
	for _, resource := range []string{"商店:*:*", "shop.prod:*:*", "shop/*:*:*"} {
		sh.Expect("role allow team r "+resource, 1, "no namespace can have the ID")
	}
	require.Equal(t, "created team\n", sh.OK("role", "allow", "team", "r", "shop-prod:*:*"))
	require.Equal(t, "changed team\n", sh.OK("role", "allow", "team", "r", "test-*:*:*"))
	for _, typed := range []string{"shop-prdo", "Storefront"} {
		warning := `there is no namespace "` + typed + `" yet, so its rules allow nothing: did you mean the ID shop-prod?`
		sh.Expect("role allow team r "+typed+":*:*", 0, warning)
		sh.Expect("role list", 0, warning)
	}
}

func TestTokenAdd_ForAPersonOrADisabledApplication_ChangesNothing(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.Input("correct horse battery").OK("user", "add", "anna", "--role", "reader", "--password-file", "-")
	sh.OK("token", "add", "orders", "--role", "reader")
	sh.OK("user", "disable", "orders")
	listTokens := func() string { return sh.OK("token", "list", "--jq", "del(.. | .lastUsed?)") } // this shell uses one
	users := sh.OK("user", "list")
	tokens := listTokens()

	sh.Expect("token add anna --role writer", 1, "logs in with a password")
	sh.Expect("token add orders --role writer", 1, "rollcall user enable")
	require.Equal(t, users, sh.OK("user", "list"))
	require.Equal(t, tokens, listTokens())
}

func TestFirstAdmin_OwnParametersAreNoCredentials(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"/nacos/v1/auth/users/admin", "/nacos/v3/auth/user/admin"} {
		n := clitest.StartWithoutUsers(t)
		form := url.Values{"username": {"nacos"}, "password": {"first-Pass-17"}}.Encode()
		for _, path := range []string{path, "/nacos/v1/auth/login"} {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+n.HTTPAddr()+path, strings.NewReader(form))
			require.NoError(t, err)
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			r.Close = true
			answer, err := http.DefaultClient.Do(r)
			require.NoError(t, err)
			require.NoError(t, answer.Body.Close())
			require.Equal(t, http.StatusOK, answer.StatusCode, path)
		}
	}
}
