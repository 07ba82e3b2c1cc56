package appconfig_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin"
	"rollcall/internal/admin/admintest"
	"rollcall/internal/config/contents"
	"rollcall/naming"
)

// configTool runs appconfig commands against a node of its own.
type configTool struct {
	shell clitest.Shell
	admin *admin.Client
}

func startConfigTool(t *testing.T) configTool {
	t.Helper()
	sh, node := clitest.Start(t)
	return configTool{sh, node.Admin}
}

func (c configTool) run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	r := c.shell.Run(append([]string{"appconfig"}, args...)...)
	return r.Out, r.Err
}

func (c configTool) set(t *testing.T, name, content string, flags ...string) error {
	t.Helper()
	file := filepath.Join(t.TempDir(), "content.txt")
	require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
	_, err := c.run(t, append([]string{"set", name, file}, flags...)...)
	return err
}

func (c configTool) details(t *testing.T, name string) admintest.ConfigDetails {
	t.Helper()
	d, err := admintest.Read(t.Context(), c.admin, configNamed(name))
	require.NoError(t, err)
	return d
}

func TestAppConfig_SetStoresBytesOrRefuses(t *testing.T) {
	t.Parallel()
	c := startConfigTool(t)
	for name, bad := range map[string]struct{ content, cause string }{
		"gbk":    {"a: \xd5\xc5\xc8\xfd\n", "UTF-8"},
		"latin1": {"city=M\xfcnchen", "UTF-8"},
		"utf16":  {"\xff\xfea\x00:\x00", "UTF-16"},
		"empty":  {"", "is empty"},
		"mark":   {"\uFEFF\r\n", "is empty"},
		"large":  {strings.Repeat("x", contents.MaxSize+1), "the limit is 2097152"},
	} {
		err := c.set(t, name, bad.content)
		require.ErrorContains(t, err, bad.cause, name)
		require.ErrorContains(t, err, "content.txt", name)
		require.Empty(t, c.details(t, name))
	}
	for name, content := range map[string]string{
		"windows": "\uFEFFa: 张三\r\n", "escapes": "a=100%+%41&b=\\ud800\uFFFD",
		"largest": strings.Repeat("中", contents.MaxSize/3) + `"{`,
	} {
		require.NoError(t, c.set(t, name, content), name)
		got, err := c.run(t, "get", name)
		require.NoError(t, err)
		require.Equal(t, admin.NacosConfig{Content: content}.Checksum(), admin.NacosConfig{Content: got}.Checksum(), name)
	}
}

func TestAppConfig_SetReadsTypes(t *testing.T) {
	t.Parallel()
	c := startConfigTool(t)
	for _, x := range [][3]string{
		{"a", "yml", "yaml"},
		{"b", "YAML", "yaml"},
		{"c.JSON", "", "json"},
		{"d.Orders", "", "text"},
		{"e.xml", "text", "text"},
	} {
		require.NoError(t, c.set(t, x[0], "1", "--type", x[1], "--force"))
		require.Equal(t, x[2], c.details(t, x[0]).Type, x)
	}
	for name, want := range map[string]string{"f.conf": "text", "a": "yaml"} { // an unknown type replaces none
		require.NoError(t, c.set(t, name, "2", "--type", "conf"))
		require.Equal(t, want, c.details(t, name).Type)
	}
	err := c.set(t, "c.JSON", "1", "--type", "jsno", "--keep-content")
	require.ErrorAs(t, err, new(cli.UsageError))
	require.ErrorContains(t, err, "json")
}

func TestAppConfig_SetAndRollbackLoseNoField(t *testing.T) {
	t.Parallel()
	c := startConfigTool(t)
	const name = "cipher-aes-db"
	first := admintest.ConfigDetails{Content: "one", Type: "yaml", Description: "d", App: "shop", DataKey: "key1", Use: "u", Effect: "e", Schema: "s"}
	second := admintest.ConfigDetails{Content: "two", Type: "json", Tags: "t", DataKey: "key2"}
	require.NoError(t, admintest.Publish(t.Context(), c.admin, configNamed(name), first))
	require.NoError(t, admintest.Publish(t.Context(), c.admin, configNamed(name), second))
	previous, err := c.admin.ReadConfigVersion(t.Context(), configNamed(name), 1)
	require.NoError(t, err)
	require.Equal(t, []string{"one", "d", "shop", "key1"}, []string{previous.Content, previous.Description, previous.App, previous.DataKey})
	_, err = c.run(t, "rollback", name)
	require.NoError(t, err)
	require.Equal(t, first, c.details(t, name))

	require.ErrorContains(t, c.set(t, name, "three"), "--data-key")
	require.NoError(t, c.set(t, name, "one"))
	require.Equal(t, first, c.details(t, name))
	require.NoError(t, c.set(t, name, "three", "--data-key", "key3"))
	first.Content, first.DataKey = "three", "key3"
	require.Equal(t, first, c.details(t, name))
	require.NoError(t, c.set(t, name, "four", "--data-key", "", "--description", ""))
	first.Content, first.DataKey, first.Description = "four", "", ""
	require.Equal(t, first, c.details(t, name))
}

func TestAppConfig_NothingMatchedFails(t *testing.T) {
	t.Parallel()
	c := startConfigTool(t)
	require.NoError(t, c.set(t, "a", "1"))
	require.NoError(t, c.set(t, "b", "1", "--group", "G2"))
	for _, args := range [][]string{{"get", "b"}, {"remove", "b"}, {"history", "b"}, {"rollback", "b"}} {
		_, err := c.run(t, args...)
		require.ErrorContains(t, err, "no configuration b in group DEFAULT_GROUP of namespace public", args)
		require.NotErrorAs(t, err, new(cli.UsageError), args)
	}
	_, err := c.run(t, "rollback", "a")
	require.ErrorContains(t, err, "no previous version")
	_, err = c.run(t, "rollback", "a", "--to", "last")
	require.ErrorAs(t, err, new(cli.UsageError))
	out, err := c.run(t, "list", "--group", "G2")
	require.NoError(t, err)
	require.Contains(t, out, "G2")
	require.NotContains(t, out, naming.DefaultGroup)

	for _, args := range [][]string{{"history", "a"}, {"remove", "a"}, {"history", "a"}} {
		_, err = c.run(t, args...)
		require.NoError(t, err, args)
	}
	_, err = c.run(t, "remove", "a")
	require.ErrorContains(t, err, "no configuration a")
	_, err = c.run(t, "rollback", "a", "--to", "3")
	require.ErrorContains(t, err, "no version 3")
	_, err = c.run(t, "rollback", "a")
	require.NoError(t, err)
	require.Equal(t, "1", c.details(t, "a").Content)
}
