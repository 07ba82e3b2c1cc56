package appconfig_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestDiff_Keys_IgnoresTheFormAndMasksPasswords(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	const profile = "---\nspring.config.activate.on-profile: prod\ndb.password: "
	outputOf(sh, "db:\n  pool: 10\n  password: first\n"+profile+"one\n", "set a.yaml")
	same := configDir(t, "a.yaml", "# why\ndb.password: 'first'\ndb: {pool: 10}\n"+profile+"one\n")
	exits(t, sh, 3, "diff", same)
	require.Empty(t, exits(t, sh, 0, "diff", same, "--keys").Out)

	other := configDir(t, "a.yaml", "db: {pool: 20, password: \"second\\nline\"}\n"+profile+"two\n")
	masked := exits(t, sh, 3, "diff", other, "--keys").Out
	require.Contains(t, masked, "\n-db.pool: 10\n")
	require.Contains(t, masked, "\n+db.pool: 20\n")
	require.Contains(t, masked, "\n+db.password: ****** (changed)\n")
	require.NotRegexp(t, "first|second|line|one|two", masked)
	require.Contains(t, exits(t, sh, 3, "diff", other, "--keys", "--show-secrets").Out, "+(prod) db.password: two\n")

	broken := exits(t, sh, 3, "diff", configDir(t, "a.yaml", "db: [\n"), "--keys")
	require.Contains(t, broken.Notes, "DEFAULT_GROUP/a.yaml is compared by line")
	require.Contains(t, broken.Out, "+db: [\n")

	outputOf(sh, "url: hidden\n", "set s.yaml --secret")
	outputOf(sh, "url: concealed\n", "set s.yaml")
	require.NotRegexp(t, "hidden|concealed", exits(t, sh, 3, "diff", "s.yaml", "--from-number", "1", "--keys").Out)
}
