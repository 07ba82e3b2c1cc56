//go:build unix

package access

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

func directorySession(t *testing.T, n *Node, name string) (s api.Session) {
	t.Helper()
	response := consoleLogin(t, n, name, "right")
	require.NoError(t, json.Unmarshal([]byte(strings.TrimPrefix(response, "200 ")), &s), response)
	return s
}

func TestOpenLDAP_Bindings_StayWithTheirEntry(t *testing.T) {
	t.Parallel()
	d := startOpenLDAP(t)
	n := d.startNode(t, "ldaps")
	bind := func(role, subject string) {
		n.RequireTool(t, "role", "bind", role, "--provider", "dir", "--subject", subject)
	}
	for _, name := range []string{"dave", "fresh", "straße", "straẞe"} {
		const entry = "dn: uid=%s,ou=people,o=corp\nobjectClass: inetOrgPerson\ncn: a\nsn: a\nuserPassword: right\n"
		require.NoError(t, d.apply(t, fmt.Sprintf(entry, name)))
	}
	bind("reader", "*")
	bind("admin", "DAVE")
	bind("admin", "straße")
	require.Equal(t, []string{"ROLE_ADMIN", "reader"}, directorySession(t, n, "straße").Roles)
	require.Equal(t, []string{"reader"}, directorySession(t, n, "straẞe").Roles)
	dave := directorySession(t, n, "dave")
	require.Equal(t, []string{"ROLE_ADMIN", "reader"}, dave.Roles)
	require.Contains(t, n.RequireTool(t, "auth", "test", "dir", "dave", "--password-file", TextFile(t, "right")),
		dave.Identity.ID)
	bind("writer", "id:"+dave.Identity.ID)

	d.replace(t, "uid=fresh,ou=people,o=corp", "uid", "fresh\nuid: dave")
	require.Equal(t, []string{"reader"}, directorySession(t, n, "fresh").Roles)

	const rename = "dn: uid=dave,ou=people,o=corp\nchangetype: modrdn\nnewrdn: uid=david\ndeleteoldrdn: 1\n"
	require.NoError(t, d.apply(t, rename))
	require.Equal(t, []string{"reader", "writer"}, directorySession(t, n, "david").Roles)
}

func TestOpenLDAP_OutdatedServicePassword_LocksNoAccount(t *testing.T) {
	t.Parallel()
	d := startOpenLDAP(t)
	n := d.startNode(t, "ldaps")
	d.replace(t, "cn=rollcall,o=corp", "userPassword", "next")
	for range 6 {
		require.Regexp(t, `^503 .*"provider-down"`, consoleLogin(t, n, "anna", "right"))
	}
	require.Equal(t, 1, strings.Count(d.log.String(), "err=49"), "failed binds")
	require.NoError(t, os.WriteFile(d.passwordFile, []byte("next"), 0o600))
	require.Equal(t, 200, sdkLogin(t, n, "anna", "right"))
}

func TestOpenLDAP_HangingFirstServer_JavaClientStarts(t *testing.T) {
	Alone(t)
	hanging, d := startOpenLDAP(t), startOpenLDAP(t)
	require.NoError(t, hanging.process.Signal(syscall.SIGSTOP))
	d.urls["both"] = "[" + hanging.urls["ldaps"] + ", " + d.urls["ldaps"] + "]"
	program := external.InstallConfigProgram(t, "java", "2.5.1")
	n := d.startNode(t, "both")
	start := func(name, secret string) *external.ConfigProcess {
		return program.Start(t, &Cluster{Nodes: []*Node{n}}, t.TempDir(), "LOGIN_USER="+name, "LOGIN_PASSWORD="+secret)
	}
	start("carl", n.AddUser(t, "carl", "writer")).Do(t, "publish hello", "true")
	require.Equal(t, 200, sdkLogin(t, n, "张伟", "right"), "the first login waits for the timeout")
	client := start("anna", "right")
	_, err := fmt.Fprintln(client.Commands, "get")
	require.NoError(t, err)
	require.Equal(t, "hello", external.NextLine(t, client.Results), "the first getConfig")
}
