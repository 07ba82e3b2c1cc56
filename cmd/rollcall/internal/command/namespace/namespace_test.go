package namespace_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestNamespaceCommands(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.OK("instance", "register", "cart", "127.0.0.2:80", "-n", "shop", "--ephemeral=false")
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
