package diagnose_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
)

func TestAudit_WordsOfServicesAndSwitches(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.Expect("instance register orders 127.0.0.1:80"+lasting, 0, "")
	for _, line := range []string{
		"service set orders --protect-threshold 0.5", "switch set check false", "switch reset check",
		"instance set orders 127.0.0.1:80 --metadata a=b --weight 2", "instance set orders 127.0.0.1:80 --metadata a-",
	} {
		sh.Expect(line, 0, "")
	}
	out := sh.Expect("audit", 0, `"kind":"ephemeral"`)
	require.Contains(t, out, "service configured")
	require.Regexp(t, `switch changed +check +"true" -> "false"`, out)
	require.Regexp(t, `switch reset +check +"false" -> "true"`, out)
	require.NotContains(t, out, "null")
	sh.Expect("audit --kind nope", 2, "switch")
}

func TestAudit_TellsARollbackFromARestore(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	file := filepath.Join(t.TempDir(), "content")
	snapshot := filepath.Join(t.TempDir(), "snapshot")
	for _, content := range []string{"first", "second"} {
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
		sh.OK("appconfig", "set", "shop", file)
	}
	sh.OK("appconfig", "rollback", "shop", "--yes")
	sh.OK("snapshot", "save", snapshot)
	sh.OK("snapshot", "restore", snapshot, "--yes")
	require.Regexp(t, `(?s)configuration rolled back +shop .*backup restored`, sh.OK("audit"))
	require.Regexp(t, `3 +rolled back to version 1 `, sh.OK("appconfig", "history", "shop"))
}

func TestAudit_Watch_PrintsTheListAgain(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	var all []*clitest.Process
	for _, flag := range []string{"--watch", "-w"} {
		p := sh.Start("audit", "--kind", "switch", "--jq", ".total", flag)
		clitest.Eventually(t, func() bool { return p.Out() == "0\n" }, flag)
		all = append(all, p)
	}
	sh.OK("switch", "set", "check", "false")
	for _, p := range all {
		clitest.Eventually(t, func() bool { return p.Out() == "0\n1\n" })
	}
}
