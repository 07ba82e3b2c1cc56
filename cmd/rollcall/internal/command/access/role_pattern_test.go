package access_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/testing/providertest"
)

func TestRoleBind_WarnsOfAPatternThatIsWiderThanItLooks(t *testing.T) {
	t.Parallel()
	admin, _ := clitest.Start(t, clitest.WithProviders(t, providertest.NewIssuer(t).Workloads("ci")))
	const bind = "role bind reader --provider ci --subject "
	for _, pattern := range []string{
		"job", "deploy-*", "*@example.com", "system:serviceaccount:shop:*", "repo:acme@1/*:ref:refs/heads/main",
	} {
		require.NotContains(t, admin.Expect(bind+pattern, 0, "changed"), "warning")
	}
	for pattern, want := range map[string]string{
		"*": "everybody", "repo:acme*": "other owners", "repo:acme-*/shop:environment:prod": "other owners",
		"*:ref:refs/heads/main": "other owners", "repo:acme/*": "pull requests", "repo:acme/shop:*": "pull requests",
		"repo:acme@1*": "other owners", "system:serviceaccount:*:checkout": "all namespaces",
		"system:serviceaccount:shop*": "shopother", "*example.com": "otherexample.com",
	} {
		admin.Expect(bind+pattern, 0, want)
		admin.Expect("role list", 0, want)
	}
}

func TestRoleBind_WarnsThatADirectoryTakesABareIDAsAName(t *testing.T) {
	t.Parallel()
	issuer, directory := providertest.NewIssuer(t), providertest.NewDirectory(t)
	admin, _ := clitest.Start(t, clitest.WithProviders(t, issuer.Workloads("ci"), directory.Settings("dir")))
	const id = "00112233-4455-6677-8899-aabbccddeeff"
	admin.Expect("role bind reader --provider dir --subject "+id, 0, "write id:"+id)
	require.NotContains(t, admin.Expect("role bind reader --provider ci --subject "+id, 0, "changed"), "warning")
}
