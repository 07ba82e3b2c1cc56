package appconfig_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
)

func TestFailure_WithJSONOutput_EndsWithTheCode(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	outputOf(sh, "1", "set a")
	dir := exportDir(t, sh)
	outputOf(sh, "2", "set a")
	reader := sh.With("ROLLCALL_TOKEN", strings.TrimSpace(sh.OK("token", "add", "plan", "--role", "reader")))
	for _, c := range []struct {
		shell clitest.Shell
		line  string
		exit  int
		code  api.Code
		text  string
	}{
		{sh, "appconfig get missing -o json", 1, api.CodeNotFound, "missing"},
		{sh, "service get missing --jq .name", 1, api.CodeNotFound, "missing"},
		{sh, "appconfig apply " + dir + " -o json", 1, api.CodeConflict, "--force-conflicts"},
		{sh, "appconfig diff " + dir + " -o json", 3, "different", "1 configuration"},
		{sh, "appconfig apply " + dir + "/missing -o json", 1, "failed", "cannot be read"},
		{sh, "appconfig get -o json", 2, api.CodeInvalid, "usage:"},
		{sh, "appconfig list -o json --server 127.0.0.1:1", 1, api.CodeUnavailable, "Is the node up?"},
		{sh, "appconfig list -o json --server 127.0.0.1:1,127.0.0.1:2", 1, api.CodeUnavailable, "Are the nodes up?"},
		{sh.With("ROLLCALL_TOKEN", "rc_wrong"), "appconfig list -o json", 1, api.CodeUnauthenticated, "token"},
		{reader, "appconfig apply " + dir + " -o json", 1, api.CodeForbidden, `permission "configuration write"`},
		{reader, "namespace add prod -o json", 1, api.CodeForbidden, `permission "admin"`},
	} {
		p := c.shell.Start(strings.Fields(c.line)...)
		require.Equal(t, c.exit, p.Wait().Code, c.line)
		lines := slices.Collect(strings.Lines(p.Notes()))
		var failure api.Error
		require.NoError(t, json.Unmarshal([]byte(lines[len(lines)-1]), &failure), "%s: %s", c.line, p.Notes())
		require.Equal(t, c.code, failure.Code, c.line)
		require.Contains(t, failure.Text, c.text, c.line)
	}
}

func TestForbidden_NamesTheResourceThatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t)
	sh.OK("role", "allow", "orders", "r", "public:*:config/*")
	sh.OK("role", "allow", "orders", "w", "public:*:config/orders*")
	team := sh.With("ROLLCALL_TOKEN", strings.TrimSpace(sh.OK("token", "add", "orders", "--role", "orders")))
	const missing = `the permission "configuration write" on public:DEFAULT_GROUP:config/stock`
	shown := team.Expect("appconfig apply "+configDir(t, "stock", "1"), 1, missing)
	require.Equal(t, 1, strings.Count(shown, "whoami"), shown)
}
