package appconfig_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin/admintest"
)

// Configurations follow those of another server, until somebody changes them here.
func TestAppConfig_ImportFollows(t *testing.T) {
	t.Parallel()
	from, source := startSource(t)
	to, _ := clitest.Start(t)
	at := func(sh clitest.Shell, args ...string) (string, error) {
		r := sh.Run(append([]string{"appconfig"}, args...)...)
		return r.Out, r.Err
	}
	set := func(sh clitest.Shell, name, content string) { requireSet(t, sh, content, name) }
	set(from, "shop.yaml", "a: 1")
	set(from, "ours.yaml", "theirs")
	set(to, "ours.yaml", "ours")

	out := startImport(to, "", "appconfig", "import", source, "--follow")
	is := func(name, content string) {
		t.Helper()
		require.Eventually(t, func() bool {
			got, err := at(to, "get", name)
			return got == content && (err == nil) == (content != "")
		}, time.Minute, 20*time.Millisecond, "%s: %s", name, out)
	}
	is("shop.yaml", "a: 1")
	set(from, "shop.yaml", "a: 2")
	is("shop.yaml", "a: 2")
	set(from, "new.yaml", "b: 1")
	is("new.yaml", "b: 1")
	_, err := at(from, "remove", "shop.yaml")
	require.NoError(t, err)
	is("shop.yaml", "")
	set(to, "new.yaml", "b: here")
	set(from, "new.yaml", "b: there")
	require.Eventually(t, func() bool { return strings.Contains(out.String(), "new.yaml in group DEFAULT_GROUP stays as it is") },
		time.Minute, 20*time.Millisecond)
	is("new.yaml", "b: here")
	is("ours.yaml", "ours")
	require.Contains(t, out.String(), "copied 1 of 2 configurations")
	_, err = at(to, "remove", "new.yaml")
	require.NoError(t, err)
	_, err = at(from, "remove", "new.yaml")
	require.NoError(t, err)
	set(from, "last.yaml", "c: 1")
	is("last.yaml", "c: 1")
	is("new.yaml", "")
	require.NotContains(t, out.String(), "try again")

	// Dubbo's applications join the same mapping in both places.
	join := func(sh clitest.Shell, names string) { requireSet(t, sh, names, "shop.Orders", "--group", "mapping") }
	mapping := func(names string) {
		t.Helper()
		require.Eventually(t, func() bool {
			got, _ := at(to, "get", "shop.Orders", "--group", "mapping")
			return got == names
		}, time.Minute, 20*time.Millisecond, "%s: %s", names, out)
	}
	join(from, "a")
	mapping("a")
	join(to, "a,b")
	join(from, "a,c")
	mapping("a,b,c")
	require.ErrorContains(t, out.Stop().Err, "configurations left out: 1", "ours.yaml is still different")
}

func TestConfigImport_Follow_CatchesUpUnlessTheContentWasChangedHere(t *testing.T) {
	t.Parallel()
	to, ctx := startImportTarget(t), t.Context()
	m := &mockNacos{configs: map[string]string{}}
	for _, id := range []string{"changed", "gone", "edited", "described", "deleted", "edited-and-gone"} {
		m.configs[id] = "1"
	}
	nacos := m.start(t)
	_, err := runImport(to.shell, "secret", configArgs(nacos)...)
	require.NoError(t, err)
	_, err = runImport(to.shell, "secret", configArgs((&mockNacos{configs: map[string]string{"foreign": "1"}}).start(t))...)
	require.NoError(t, err)
	for id, change := range map[string]api.ConfigChange{
		"edited": {Content: new("ours")}, "edited-and-gone": {Content: new("ours")}, "described": {Description: new("ours")},
	} {
		_, err = to.ChangeConfig(ctx, shopConfig(id), change)
		require.NoError(t, err)
	}
	require.NoError(t, admintest.Remove(ctx, to.Client, shopConfig("deleted")))
	m.with(func() {
		m.configs = map[string]string{"changed": "2", "edited": "2", "described": "2", "deleted": "2", "foreign": "2", "blank": ""}
	})

	r := startImport(to.shell, "secret", configArgs(nacos, "--follow")...)
	to.await(t, r, "changed", "2")
	to.await(t, r, "gone", "")
	m.with(func() { m.configs["changed"] = "3" })
	to.await(t, r, "changed", "3")
	require.ErrorContains(t, r.Stop().Err, "configurations left out: 4")
	require.Contains(t, r.String(), "blank in group DEFAULT_GROUP is left out: it is empty")
	for id, want := range map[string]string{"edited": "ours", "edited-and-gone": "ours", "described": "2", "deleted": "", "foreign": "2"} {
		got, _ := to.Config(ctx, shopConfig(id))
		require.Equal(t, want, got, "%s: %s", id, r)
	}
}

func TestConfigImport_Follow_SourceThatLostEverything_RemovesNothing(t *testing.T) {
	t.Parallel()
	for _, restart := range []bool{false, true} {
		to := startImportTarget(t)
		m := &mockNacos{configs: map[string]string{"a": "1", "b": "1"}}
		args := configArgs(m.start(t), "--follow")
		r := startImport(to.shell, "secret", args...)
		to.await(t, r, "a", "1")
		to.await(t, r, "b", "1")
		clitest.Eventually(t, func() bool { return strings.Contains(r.Out(), "copied 2 of 2") }, "the first round ends")
		if restart {
			require.NoError(t, r.Stop().Err)
		}
		m.with(func() { m.configs = map[string]string{"other": "1"} })
		if restart {
			r = startImport(to.shell, "secret", args...)
		}
		to.await(t, r, "other", "1")
		m.with(func() { m.configs = map[string]string{} })
		to.await(t, r, "other", "")
		to.await(t, r, "a", "1")
		m.with(func() { m.configs = map[string]string{"a": "2", "b": "2"} })
		to.await(t, r, "a", "2")
		require.NoError(t, r.Stop().Err)
		require.Contains(t, r.String(), "may have lost its data")
		require.Contains(t, r.String(), "removed other in group DEFAULT_GROUP of namespace shop")
	}
}
