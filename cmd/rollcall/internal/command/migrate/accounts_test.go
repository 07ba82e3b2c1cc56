package migrate_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/bcrypt"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/move/migrate"
	"rollcall/internal/endpoint"
)

// align requires an obstacle with each text and no other, runs the commands of their fixes, and requires equality.
func (s side) align(from string, want ...string) {
	s.t.Helper()
	s.migrate(1, "--from", from)
	report, text := s.migrate(1, "--from", from, "--server", s.HTTPAddr()) // a run does not forget an obstacle
	different, _ := report.Obstacles()
	require.Len(s.t, want, different, text)
	for _, part := range want {
		require.Regexp(s.t, "different: .*"+part, text)
	}
	for _, f := range report.Findings {
		for _, line := range strings.Split(f.Fix, "rollcall ")[1:] {
			if f.Result == migrate.ResultDifferent {
				line = strings.NewReplacer("'", "", ";", "", "password ", "password --password-file - ").Replace(line)
				require.Contains(s.t, line, " --server "+s.HTTPAddr(), "the reader's context may select another cluster")
				args := strings.Fields(line)
				r := s.Input("red-lantern-52").Run(args...)
				require.True(s.t, r.Code == 0 || args[0] == "migrate", "%s: %v", line, r.Err)
			}
		}
	}
	s.migrate(0, "--from", from)
}

func hashOf(t *testing.T, password string) string {
	t.Helper()
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
	require.NoError(t, err)
	return string(hash)
}

// accounts sets a list of accounts. A row has the values of an item, separated by spaces.
func (n *nacos) accounts(kind string, rows ...string) {
	format := map[string]string{
		"users": `{"username":%q,"password":%q}`, "roles": `{"username":%q,"role":%q}`,
		"permissions": `{"role":%q,"action":%q,"resource":%q}`,
	}[kind]
	var items []string
	for _, row := range rows {
		var values []any
		for value := range strings.FieldsSeq(row) {
			values = append(values, value)
		}
		items = append(items, fmt.Sprintf(format, values...))
	}
	n.list("/v1/auth/"+kind, strings.Join(items, ","))
}

func TestMigrate_ChangedAccounts_AreObstaclesWithCommands(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	old, changed := hashOf(t, "old"), hashOf(t, "new")
	to.OK("token", "add", "link", "--role", "writer")
	require.NoError(t, to.Admin.AddUser(t.Context(), "own", "", old, nil, true))
	from.accounts("users", "app "+old, "ben "+old, "leaver "+old, "link "+old)
	from.accounts("roles", "app pay", "ben pay", "app reader", "leaver gone", "link pay")
	from.accounts("permissions", "pay rw pay:*:*", "reader r :*:*", "gone r old:*:*")
	to.migrate(0, "--from", from.url)
	to.OK("user", "grant", "ben", "monitor")

	from.accounts("users", "app "+changed, "ben "+old, "link "+old)
	from.accounts("roles", "app pay", "app reader", "ben reader")
	from.accounts("permissions", "pay r pay:*:*", "reader r :*:*")
	to.align(from.url, "leaver: it was removed at the source", "app: its password was changed at the source",
		"ben: its role pay was removed", "ben: it has the role nacos-reader only", "pay: its rule rw", "gone: its rule r")
	_, _, err := to.Admin.Login(t.Context(), "app", "new")
	require.NoError(t, err)
	require.Equal(t, "app\nben\nlink\nown\nroot\n", to.OK("user", "list", "-o", "name"))
	to.Expect("migrate --to "+from.url, 1, "user own: Rollcall gives out no passwords")
	to.OK("user", "remove", "own", "--yes")
	to.migrate(0, "--to", from.url)

	to.OK("user", "remove", "ben", "--yes")
	to.OK("user", "revoke", "app", "pay")
	to.OK("role", "revoke", "nacos-reader", "r", ":*:*")
	to.Input("blue-kettle-73").OK("user", "password", "app", "--password-file", "-")
	_, text := to.migrate(1, "--to", from.url)
	require.Equal(t, 4, strings.Count(text, "different: "), text)
	to.align(from.url, "ben: it was removed in Rollcall", "app: it has the role pay only",
		"nacos-reader: .* was removed in Rollcall", "app: its password was changed in Rollcall")

	from.accounts("users", "app "+changed, "ben "+old, "leaver "+old) // the name is free again
	report, _ := to.migrate(0, "--from", from.url)
	require.Equal(t, 1, copied(report))
	to.Expect("migrate --replace-user nobody --from "+from.url, 1, "the source has no such user")
}

func TestMigrate_AUserWhoReturnsToTheSource_KeepsNoOldRoleOrPassword(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	old := hashOf(t, "old")
	from.accounts("users", "app "+old, "ben "+old)
	from.accounts("roles", "app pay", "ben pay")
	from.accounts("permissions", "pay rw pay:*:*")
	to.migrate(0, "--from", from.url)

	from.accounts("users", "app "+old)
	from.accounts("roles", "app pay")
	to.migrate(1, "--from", from.url)

	from.accounts("users", "app "+old, "ben "+hashOf(t, "new"))
	to.align(from.url, "ben: its role pay was removed", "ben: its password was changed at the source")
}

func TestMigrate_AccountsOfAnotherSite(t *testing.T) {
	t.Parallel()
	from, to := startObserving(t, "observe"), startSide(t)
	from.OK("token", "add", "link", "--role", "writer")
	for _, name := range []string{"ann", "ben"} {
		require.NoError(t, from.Admin.AddUser(t.Context(), name, "", hashOf(t, "old"), []string{"reader"}, true))
	}
	to.align(from.HTTPAddr(), "ann: it has no password", "ben: it has no password")

	from.OK("user", "disable", "ben")
	from.OK("user", "revoke", "ann", "reader")
	from.Input("red-lantern-52").OK("user", "password", "ann", "--password-file", "-")
	to.align(from.HTTPAddr(), "ben: it was removed", "ann: its role reader was removed", "ann: its password was changed")
}

func TestMigrate_WithTheTokenOfALink_AsksForAnAdministrator(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startObserving(t, "observe-clients")
	from.accounts("users", "app "+hashOf(t, "old"))
	from.write("POST", "instance", lasting)
	token := strings.TrimSpace(to.OK("token", "add", "link", "--role", "writer"))
	text := to.With("ROLLCALL_TOKEN", token).Expect("migrate --from "+from.url, 1, "link is no administrator of Rollcall")
	require.NotRegexp(t, "observe-clients|command again", text)

	writer := to.Admin.WithToken(token)
	_, err := writer.Call(t.Context(), endpoint.GetBaseline, api.BaselineQuery{}, nil)
	require.Error(t, err)
	require.Error(t, writer.Do(t.Context(), endpoint.ReplaceBaseline, api.BaselineQuery{}, api.Baseline{}))
}

func TestMigrate_NamesThatAreTakenOrInvalid_AreObstacles(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	password := `","password":"` + hashOf(t, "of another person") + `"}`
	from.list("/v1/auth/users", `{"username":"svc:pay`+password+`,{"username":"anna`+password)
	to.Input("blue-kettle-73").OK("user", "add", "anna", "--role", "admin", "--password-file", "-")
	_, text := to.migrate(1, "--from", from.url, "--dry-run")
	require.Contains(t, text, "user svc:pay is left out")
	_, text = to.migrate(1, "--from", from.url, "--replace-user", "anna")
	require.Contains(t, text, "may be another person")
	to.Input("blue-kettle-73").OK("login", "anna", "--password-file", "-")
}
