package namespace_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestNamespaceCommands(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	writer := sh.With("ROLLCALL_TOKEN", strings.TrimSpace(sh.OK("token", "add", "cart", "--role", "writer")))
	writer.OK("instance", "register", "cart", "127.0.0.2:80", "-n", "shop", "--ephemeral=false", "--create-namespace")
	sh.Expect("namespace add test --description nightly", 0, "created namespace test")
	sh.Expect("namespace create test", 1, "exists")
	sh.Expect("namespace create a.b", 2, "letters, digits")
	sh.Expect("namespace set test --name Testing", 0, "changed namespace test")
	sh.Expect("namespace set test", 2, "name")
	require.Regexp(t, `shop +\(not created\) +1 +1 +0 .*\ntest +Testing .* nightly`, sh.Expect("namespace list -o wide", 0, ""))
	sh.Expect("namespace remove tset", 1, "no namespace tset")
	sh.Expect("namespace delete test", 2, "--yes")
	sh.Expect("namespace rm shop --yes", 1, "in use")
	sh.Expect("namespace delete test --yes", 0, "deleted namespace test")
	sh.Expect("namespace delete test --yes", 1, "no namespace test")
}

func TestNamespaceSet_WithoutEffect_SaysUnchanged(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.Expect("namespace add team --name Team", 0, "created")
	sh.Expect("namespace set team --name Team", 0, "unchanged namespace")
	require.Regexp(t, "^changed", sh.Expect("namespace set team --name Other", 0, ""))
}

func TestNamespaceSet_Production_IsAuditedAndBackedUp_AndGoesWithItsNamespace(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	marked := func() []string {
		return strings.Fields(sh.OK("namespace", "list", "--jq", ".items[] | select(.production) | .id"))
	}
	sh.Expect("namespace set public --unmark", 0, "unchanged")
	sh.Expect("namespace set public --production --name Other", 1, "name is fixed")
	sh.Expect("namespace set shop --production", 1, "no namespace shop")
	require.Empty(t, marked())

	sh.OK("namespace", "add", "shop", "--production")
	sh.OK("namespace", "set", "shop", "--name", "Shop")
	require.Regexp(t, "^changed", sh.OK("namespace", "set", "public", "--production"))
	require.Equal(t, []string{"public", "shop"}, marked())
	require.Equal(t, "changed false true\n",
		sh.OK("audit", "--jq", `.items[] | select(.kind == "namespace" and .name == "public") | "\(.action) \(.before.production) \(.after.production)"`))
	backup := filepath.Join(t.TempDir(), "backup")
	sh.OK("snapshot", "save", backup)

	sh.Expect("namespace set public --production=false", 0, "changed namespace public, whose problems are only notices")
	require.Equal(t, "false\n", sh.OK("namespace", "list", "--jq", `.items[] | select(.id == "public") | .production`))
	sh.OK("namespace", "remove", "shop", "--yes")
	sh.OK("namespace", "add", "shop")
	require.Empty(t, marked())
	sh.OK("snapshot", "restore", backup, "--yes")
	require.Equal(t, []string{"public", "shop"}, marked())
}
