package initialize_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
)

func write(t *testing.T, path, content string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
}

func TestPrepareNode_FindsTheData_HoweverTheFilesWereSaved(t *testing.T) {
	sh, secret := start(t), peernet.NewSecret()
	for _, layout := range []string{
		"data-dir: DIR\n", "data-dir: DIR\r\n", "\ufeffdata-dir: DIR", "  'data-dir' :\n    \"DIR\" # here\n", "{data-dir: DIR, typo: 1}",
	} {
		data := filepath.Join(t.TempDir(), "my data")
		write(t, "etc/rollcall.yaml", strings.Replace(layout, "DIR", data, 1))
		write(t, "etc/secret", "# ours\n"+secret+"\n")
		write(t, "new/secret", "\ufeff"+secret+"\r\n")
		sh.Expect("prepare-node etc new state", 0, "empty")
		write(t, data+"/raft/raft.db", "")
		sh.Expect("prepare-node etc new state", 0, "member")
		write(t, "new/secret", "# ours\n"+peernet.NewSecret())
		sh.Expect("prepare-node etc new state", 0, "foreign")
		require.NoError(t, os.RemoveAll(data))
		sh.Expect("prepare-node etc new state", 1, "has none of the secrets in your file")
	}
	for _, unclear := range []string{"", "data-dir: data", "data-dir: [", "data-dir: /a\ndata-dir: /b"} {
		write(t, "etc/rollcall.yaml", unclear)
		sh.Expect("prepare-node etc new state", 1, "cannot tell whether the node has data")
	}
}

func TestPrepareNode_KeepsTheMachinesOwnSettings_AndDropsNoneSilently(t *testing.T) {
	sh := start(t)
	write(t, "new/files/rollcall.yaml", "")
	write(t, "etc/rollcall.yaml", "data-dir: /d\r\nnode: '01'\r\nawait-restore: true\r\nlog-format: json\r\n")
	write(t, "new/rollcall.yaml", "\ufeff# Ours.\r\ndata-dir: /d\r\njoin: [n1:7847]\r\nbootstrap-expect: 1")
	require.ErrorContains(t, sh.Run("prepare-node", "etc", "new", "install", "bootstrap-expect: 3").Err, "use --restore")
	sh.OK("prepare-node", "etc", "new", "install", "bootstrap-expect: 3", "await-restore: true")
	require.YAMLEq(t, `{data-dir: /d, join: ["n1:7847"], bootstrap-expect: 3, await-restore: true, node: "01"}`,
		read(t, "new/files/rollcall.yaml"))

	for text, refusal := range map[string]string{
		"data-dir: /d":                   "log-format is set in etc/rollcall.yaml, and would be lost",
		"data-dir: /e\nlog-format: text": "data-dir differs",
		"data-dir: /d\nlog-fromat: text": `unknown key "log-fromat"`,
	} {
		write(t, "new/rollcall.yaml", text)
		sh.Expect("prepare-node etc new apply", 1, refusal)
	}
	write(t, "etc/installed.yaml", "log-format: json")
	write(t, "new/rollcall.yaml", "# Ours.\ndata-dir: /d")
	sh.OK("prepare-node", "etc", "new", "apply")
	require.Equal(t, "# Ours.\ndata-dir: /d\nawait-restore: true\nnode: \"01\"\n", read(t, "new/files/rollcall.yaml"))
}
