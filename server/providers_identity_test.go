package server

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/testing/providertest"
)

func TestProviders_WithdrawnKeyOrIssuer_EndsItsTokens(t *testing.T) {
	t.Parallel()
	issuer, other := providertest.NewIssuer(t), providertest.NewIssuer(t)
	settings := func(i *providertest.Issuer) string {
		return i.People("corp", "http://127.0.0.1/console/") + i.Workloads("ci")
	}
	cfg := providersConfig(t, settings(issuer))
	n := runNode(t, cfg)
	expect := func(status string, tokens ...string) {
		t.Helper()
		for _, token := range tokens {
			requireResponse(t, n, token, getSession, "^"+status)
		}
	}
	administer(t, n, "PUT binding?role=writer&provider=ci&subject=job", "^204")
	administer(t, n, "PUT binding?role=writer&provider=corp&subject=u1", "^204")
	_, person := logInAtIssuer(t, n, issuer)
	leaked := issuer.Token(nil)
	leakedLogin, _ := nacosLogin(t, n, "any", leaked)
	expect("200", leaked, leakedLogin)

	issuer.RotateKey()
	fresh := issuer.Token(nil)
	wait(t, func() bool { // the first test may join the fetch of the start
		result, err := n.guard.TestLogin(t.Context(), api.Login{Provider: "ci", Password: fresh})
		return err == nil && result.Failure == ""
	})
	freshLogin, _ := nacosLogin(t, n, "any", fresh)
	expect("401", leaked, leakedLogin)

	issuer.Close()
	require.NoError(t, n.Close())
	n = runNode(t, cfg)
	expect("401", leaked, leakedLogin)
	expect("200", fresh, freshLogin, person)

	require.NoError(t, n.Close())
	cfg.ProvidersFile = providertest.File(t, settings(other))
	n = runNode(t, cfg)
	expect("401", fresh, freshLogin, person)
}

func TestProviders_LoginsDuringAnOutage_AreNoWrongPasswords(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	issuer.Close()
	n := runNode(t, providersConfig(t, issuer.People("corp", "http://127.0.0.1/console/")))
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // skips the delay of each refusal
	for range 20 {
		_, _, err := n.guard.FinishLogin(ctx, api.Login{Provider: "corp"}, "127.0.0.1:1")
		require.ErrorContains(t, err, "provider is unavailable")
	}
}

func TestProviders_LogoutAndAudit_FollowTheStableID(t *testing.T) {
	t.Parallel()
	issuer := providertest.NewIssuer(t)
	cfg := providersConfig(t, issuer.People("corp", "http://127.0.0.1/console/"), issuer.Workloads("ci"))
	cfg.AuditLog = filepath.Join(t.TempDir(), "audit.log")
	n := runNode(t, cfg)
	administer(t, n, "PUT binding?role=writer&provider=corp&subject=u*", "^204")
	logIn := func(subject, name string) string {
		issuer.SetPerson(providertest.Claims{"sub": subject, "preferred_username": name}, nil)
		_, cookie := logInAtIssuer(t, n, issuer)
		requireResponse(t, n, cookie, publishInShop+name, "^200")
		return cookie
	}
	ben := logIn("u2", "ben")
	for _, name := range []string{"mia.new", "MIA", "u1"} {
		before, after := logIn("u1", "mia"), logIn("u1", "mia.new")
		administer(t, n, "DELETE sessions?identity=corp/"+name, "^204")
		requireResponse(t, n, before, getSession, "^401")
		requireResponse(t, n, after, getSession, "^401")
	}
	administer(t, n, "DELETE sessions?identity=corp/ben.new", "^400 .*no recent login")
	requireResponse(t, n, ben, "GET /rollcall/v1/users", "^403")
	administer(t, n, "GET audit?actor=corp/u1", `"corp/mia.new"[^{]*"actorId":"u1".*"corp/mia"[^{]*"actorId":"u1"`)
	require.Regexp(t, `"caller":"corp/ben".*/users.*"callerId":"u2"`, textOfFile(t, cfg.AuditLog))

	administer(t, n, "PUT binding?role=writer&provider=ci&subject=job", "^204")
	administer(t, n, "DELETE sessions?identity=ci/typo", "^400 .*no recent login")
	unused := issuer.Token(nil)
	administer(t, n, "DELETE sessions?identity=ci/job", "^204")
	requireResponse(t, n, unused, getSession, "^401")
}
