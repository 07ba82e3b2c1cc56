package migrate_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/move/migrate"
	"rollcall/internal/admin"
	"rollcall/internal/testing/providertest"
)

func TestImportUsers_UsersOfLDAP_AreReplacedByBindings(t *testing.T) {
	t.Parallel()
	sh, n := clitest.Start(t, clitest.WithProviders(t, providertest.NewDirectory(t).Settings("dir")))
	sh.OK("role", "allow", "bound", "r", "test:*:*")
	sh.OK("role", "bind", "bound", "--provider", "dir", "--group", "testers")
	var nacos admin.NacosAccounts
	require.NoError(t, json.Unmarshal([]byte(`{
		"Users": [{"username": "LDAP_eve"}, {"username": "LDAP_Tom O'Neil"}, {"username": "LDAP_a*"}, {"username": "LDAP_root"}],
		"Roles": [{"username": "LDAP_eve", "role": "ROLE_ADMIN"}, {"username": "LDAP_Tom O'Neil", "role": "team"}, {"username": "LDAP_a*", "role": "team"}],
		"Permissions": [
			{"role": "team", "resource": "dev:*:*", "action": "r"},
			{"role": "bound", "resource": "test:*:*", "action": "r"}, {"role": "bound", "resource": "prod:*:*", "action": "rw"}
		]}`), &nacos))
	run := func(want migrate.UserResult) string {
		var notes strings.Builder
		result, err := migrate.ImportUsers(t.Context(), nacos, n.Admin, func(format string, args ...any) { fmt.Fprintf(&notes, format+"\n", args...) })
		require.NoError(t, err)
		require.Equal(t, want, result, notes.String())
		return notes.String()
	}

	notes := run(migrate.UserResult{All: 4, LeftOut: 3})
	require.Contains(t, notes, "`rollcall role bind ROLE_ADMIN --provider dir --subject eve`")
	require.Contains(t, notes, `--subject 'Tom O'\''Neil'`)
	require.Contains(t, notes, "LDAP_a* logs in through LDAP, and is not copied: bind one of its groups to team")
	require.Contains(t, notes, "user root is local and comes first: the directory's user with that name logs in as dir/root")
	require.Contains(t, notes, "role bound is called nacos-bound", "the bound group must gain no permission")
	require.Equal(t, clitest.User+"\n", sh.OK("user", "list", "-o", "name"))

	sh.OK("role", "bind", "ROLE_ADMIN", "--provider", "dir", "--subject", "Eve")
	sh.OK("role", "bind", "team", "--provider", "dir", "--group", "developers")
	require.Contains(t, run(migrate.UserResult{All: 4, Same: 1}), "its roles are bound to groups")
}
