package access_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestToken_ListShowsDescriptionExpiryAndLastUse(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.OK("token", "add", "ci", "--role", "monitor", "--description", "nightly build", "--ttl", "720h")
	var tokens []api.Secret
	require.NoError(t, json.Unmarshal([]byte(sh.OK("token", "list", "-o", "json")), &tokens))
	require.Len(t, tokens, 2)
	for _, s := range tokens {
		if s.User == "ci" {
			require.WithinDuration(t, s.Made.Add(720*time.Hour), s.Expires, time.Minute)
		}
	}
	list := sh.OK("token", "list")
	require.Regexp(t, `ci +\S+ \S+ +\d\S+ \S+ +- +- +nightly build`, list)
	require.Regexp(t, clitest.User+` +\S+ \S+ +never +\d\S+ \S+ +127.0.0.1`, list)
	sh.Expect("audit -o json", 0, "nightly build")
}

func TestToken_BadTerms_CreateNothing(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	for _, ttl := range []string{"0", "-1h", "90d", "", "10ms"} {
		sh.Expect("token add ci --ttl="+ttl, 2, "such as 2160h for 90 days")
	}
	sh.Expect("token add ci --description "+strings.Repeat("x", 201), 2, "the limit is 200")
	sh.Expect("token add ci --description a\x1bb", 2, "control characters")
	require.NotContains(t, sh.OK("user", "list", "-o", "name"), "ci")
}
