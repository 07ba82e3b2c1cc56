package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
)

func TestOutputName_MeansTheSameToTheNextCommand(t *testing.T) {
	registerForServiceList(t)
	require.NotContains(t, executeLine(t, "service list -A -o name", 2, "--namespace"), "cart")
	require.Equal(t, "jobs@@mail\n", executeLine(t, "service get jobs@@mail -o name", 0, ""))
	require.Equal(t, "DEFAULT_GROUP@@orders\n", executeLine(t, "service get DEFAULT_GROUP@@orders --group jobs -o name", 0, ""))

	const odd = "u\u202e\u009bx"
	executeLine(t, "service set "+odd+" --create -o name", 2, "-o json")
	executeLine(t, "service get "+odd, 1, "there is no service")
	executeLine(t, "service set "+odd+" --create", 0, "")
	require.NotContains(t, executeLine(t, "service list -o name", 2, "-o json"), "orders")
	executeLine(t, "service set a\x01 --create", 2, "ASCII control characters")
}

func TestServiceList_CountsCoverAllGroups(t *testing.T) {
	registerForServiceList(t)
	require.JSONEq(t, "[3,3,2]", executeLine(t, "service list --jq [.counts.all,.total,.count]", 0, ""))
}

func TestListsOfUnknownNames_PrintEmptyJSONAndFail(t *testing.T) {
	startNodeForLines(t)
	for line, want := range map[string]string{
		"instance list nope --jq [.name,.hosts,.instances]":   `["DEFAULT_GROUP@@nope",[],[]]`,
		"service list -n nope --jq [.count,.services,.items]": `[0,[],[]]`,
	} {
		out, err := run(t, strings.Fields(line)...)
		require.Equal(t, 1, cli.ExitCode(err), line)
		require.JSONEq(t, want, out, line)
	}
}

func TestLocalSwitch_ConcernsOneNamedNode(t *testing.T) {
	_, at := startNodeForLines(t)
	for _, line := range []string{"switch set check false --local", "switch reset check --local"} {
		executeLine(t, line+" --server "+at+",http://"+at, 2, "give --server one address")
	}
	node := strings.TrimSpace(executeLine(t, "node list -o name", 0, ""))
	executeLine(t, "switch set check false --local", 0, "false (only on "+node+")")
	executeLine(t, "status", 1, "switch reset check --local")
	executeLine(t, "switch reset check --local", 0, "true")
	require.NotContains(t, executeLine(t, "status", 0, ""), "switch")
}

func TestChangesWithoutEffect_SayUnchanged(t *testing.T) {
	registerForServiceList(t)
	const set = "instance set orders 127.0.0.1:80 "
	for _, step := range [][2]string{
		{"--metadata nokey-", "unchanged"},
		{"--clear", "unchanged"},
		{"--for 0", "unchanged"},
		{"--weight 2", "changed"},
		{"--weight 2", "unchanged"},
		{"--metadata nokey-", "unchanged"},
		{"--clear --weight 2", "unchanged"},
		{"--clear", "changed"},
		{"--clear", "unchanged"},
	} {
		require.Regexp(t, "^"+step[1]+" ", executeLine(t, set+step[0], 0, ""), step[0])
	}
	require.Equal(t, "2\n", executeLine(t, "audit orders --jq .total", 0, ""))
	executeLine(t, "namespace create team --name Team", 0, "created")
	executeLine(t, "namespace set team --name Team", 0, "unchanged namespace")
	require.Regexp(t, "^changed", executeLine(t, "namespace set team --name Other", 0, ""))
}

func TestInstanceRegister_SaysThatItMovesAnAddress(t *testing.T) {
	startNodeForLines(t)
	for _, line := range []string{"instance register web 127.0.0.1:1", "instance register db 127.0.0.1:1 --ephemeral=false"} {
		require.NotContains(t, executeLine(t, line, 0, ""), "moved")
		executeLine(t, line+" --cluster east", 0, "moved from cluster DEFAULT to east")
		require.NotContains(t, executeLine(t, line+" --cluster east", 0, ""), "moved")
	}
}

func TestAudit_WordsOfServicesAndSwitches(t *testing.T) {
	registerForServiceList(t)
	for _, line := range []string{
		"service set orders --protect-threshold 0.5", "switch set check false", "switch reset check",
		"instance set orders 127.0.0.1:80 --metadata a=b --weight 2", "instance set orders 127.0.0.1:80 --metadata a-",
	} {
		executeLine(t, line, 0, "")
	}
	out := executeLine(t, "audit", 0, `"kind":"ephemeral"`)
	require.Contains(t, out, "service configured")
	require.Regexp(t, `switch changed +check +"true" -> "false"`, out)
	require.Regexp(t, `switch reset +check +"false" -> "true"`, out)
	require.NotContains(t, out, "null")
	executeLine(t, "audit --kind nope", 2, "switch")
}

func TestTruthValueAfterAFlag_GetsAHint(t *testing.T) {
	registerForServiceList(t)
	executeLine(t, "instance set orders 127.0.0.1:80 --enabled false", 2, "--enabled=false")
	executeLine(t, "instance drain 127.0.0.1:80 --dry-run true", 2, "--dry-run=true")
	executeLine(t, "audit --operators false", 1, "--operators=false")
}

func TestNodeUndrain_SaysUnchanged(t *testing.T) {
	at, _ := mockNode(t, func() []api.NodeState { return []api.NodeState{{Name: "n1", Self: true, Alive: true}} })
	executeLine(t, "node undrain n1 --server "+at, 0, "n1 unchanged: takes clients")
}
