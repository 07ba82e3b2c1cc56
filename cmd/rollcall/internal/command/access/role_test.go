package access_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestRole_AllowsWhatTheHelpSays_UntilRevoked(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.Input("a: 1").OK("appconfig", "set", "shop-a.yaml")
	sh.Input("a: 1").OK("appconfig", "set", "other.yaml")
	sh.OK("role", "allow", "shop", "w", "test:*:*")
	app := sh.With("ROLLCALL_TOKEN", clitest.JSON[map[string]string](sh, "token add app --role shop")["token"])

	const resource = "public:DEFAULT_GROUP:config/shop-*.yaml"
	sh.Expect("role --help", 0, resource)
	sh.OK("role", "allow", "shop", "R", resource)
	app.Expect("appconfig get shop-a.yaml", 0, "a: 1")
	app.Expect("appconfig get other.yaml", 1, "403 Forbidden")
	require.Equal(t, "changed shop\n", sh.OK("role", "revoke", "shop", "r", resource))
	app.Expect("appconfig get shop-a.yaml", 1, "403 Forbidden")

	sh.OK("role", "allow", "shop", "r", "public:DEFAULT_GROUP:*")
	app.Expect("appconfig get other.yaml", 0, "a: 1")
}
