package migrate_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMigrate_Back_RefusesAConflictUntilASideIsChosen(t *testing.T) {
	t.Parallel()
	other, here := startNacos(t), startSide(t)
	for _, name := range []string{"both", "undone", "described"} {
		other.setConfig(name, "1")
	}
	here.migrate(0, "--from", other.url)
	here.setConfig("undone", "2")
	other.setConfig("described", "1", "--type", "json")
	report, _ := here.migrate(0, "--to", other.url)
	require.Equal(t, 1, copied(report))
	other.setConfig("undone", "1")
	here.setConfig("both", "older")
	other.setConfig("both", "newer")

	report, text := here.migrate(1, "--to", other.url)
	require.Zero(t, copied(report))
	require.Contains(t, text, "rolled back there; to keep that content, save it and run `rollcall appconfig set undone")
	require.Contains(t, text, "`rollcall migrate --to "+other.url+" -n public --replace-config DEFAULT_GROUP/both`")
	_, text = here.migrate(1, "--to", other.url, "--server", here.HTTPAddr())
	require.Contains(t, text, "--server "+here.HTTPAddr()+" -n public --replace-config")
	here.migrate(1, "--to", other.url, "-n", "public", "--replace-config", "DEFAULT_GROUP/both")
	require.Equal(t, "older1", other.OK("appconfig", "get", "both")+other.OK("appconfig", "get", "undone"))
	here.setConfig("undone", "1")
	here.migrate(0, "--to", other.url)

	here.Expect("migrate --to "+other.url+" --replace-config both", 2, "GROUP/DATAID")
	here.Expect("migrate --from "+other.url+" --replace-config G/both", 2, "needs --to")
}

func TestMigrate_UnderApproval_SaysWhyNothingIsCopied(t *testing.T) {
	t.Parallel()
	other, here := startNacos(t), startSide(t)
	other.setConfig("a", "1")
	here.OK("namespace", "set", "public", "--approvers", "admin")
	for _, flag := range []string{"--dry-run", "--dry-run=false"} {
		report, text := here.migrate(1, "--from", other.url, flag)
		require.Zero(t, copied(report))
		require.Contains(t, text, "need approval; turn approval off until the move is over")
	}
}
