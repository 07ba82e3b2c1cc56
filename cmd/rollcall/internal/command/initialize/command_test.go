package initialize_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/cmd/rollcall/internal/profile"
)

// The tests change the working directory, so they do not run in parallel. The manual's pages run install.sh.

func start(t *testing.T) clitest.Shell {
	t.Helper()
	t.Chdir(t.TempDir())
	return clitest.New(t)
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(content)
}

func requireNothingWritten(t *testing.T) {
	t.Helper()
	entries, err := os.ReadDir(".")
	require.NoError(t, err)
	require.Empty(t, entries)
}

func TestInit_PrintsTheCommandsOfTheGuide_AndNoSecret(t *testing.T) {
	guide := read(t, "../../../../../docs/start/production.md")
	out := start(t).Expect("init n1 n2 n3", 0, "saved the context production")
	block := "rollcall init n1 n2 n3\n"
	for _, command := range regexp.MustCompile(`(?m)^  (.*\n)`).FindAllStringSubmatch(out, -1) {
		block += command[1]
	}
	require.Contains(t, guide, "```sh\n"+block+"```")
	require.LessOrEqual(t, strings.Count(block, "\n"), 6)

	for _, name := range []string{"production/secret", "production/password"} {
		require.NotContains(t, out, strings.TrimSpace(read(t, name)))
	}
	require.NoError(t, filepath.Walk("production", func(path string, file fs.FileInfo, err error) error {
		require.NoError(t, err)
		require.Zero(t, file.Mode().Perm()&0o077, path)
		return nil
	}))
}

func TestInit_WritesValidFiles_ForEachKindOfHost(t *testing.T) {
	sh := start(t)
	sh.OK("context", "add", "other", "--server", "127.0.0.1:1")
	sh.Expect("init --tls optional --cluster null N1.example.com 192.0.2.2 FD00:0::3 n_4 5n", 0, "`rollcall context use null`")

	var settings struct{ Cluster, TLS string }
	require.NoError(t, yaml.Unmarshal([]byte(read(t, "null/rollcall.yaml")), &settings))
	require.Equal(t, "null", settings.Cluster)
	require.Equal(t, "optional", settings.TLS)
	require.NotContains(t, read(t, "null/rollcall.yaml"), "bootstrap-expect")
	require.Contains(t, read(t, "null/install.sh"), "bootstrap-expect: 5")
	here := strings.NewReplacer("/etc/rollcall", "null", "/var/lib/rollcall", "data", "/var/log/rollcall", "null",
		"/var/backups/rollcall", "null")
	require.NoError(t, os.WriteFile("here.yaml", []byte(here.Replace(read(t, "null/rollcall.yaml"))), 0o600))
	require.Equal(t, "ok\n", sh.Expect("settings validate --config here.yaml", 0, "ok"))

	want := []string{"n1.example.com:8848", "192.0.2.2:8848", "[fd00::3]:8848", "n_4:8848", "5n:8848"}
	var prometheus struct {
		Jobs []struct {
			Static []struct{ Targets []string } `yaml:"static_configs"`
		} `yaml:"scrape_configs"`
	}
	require.NoError(t, yaml.Unmarshal([]byte(read(t, "null/prometheus.yml")), &prometheus))
	require.Equal(t, want, prometheus.Jobs[0].Static[0].Targets)

	all, err := sh.Env.Profiles.Contexts()
	require.NoError(t, err)
	require.Equal(t, "other", all.Current)
	require.Equal(t, "https://"+strings.Join(want, ",https://"), all.Contexts["null"].Server)
}

func TestInit_BadInput_IsRefusedWithItsRule(t *testing.T) {
	sh := start(t)
	for line, rule := range map[string]string{
		"":                        "HOST... is missing",
		"n1":                      "a single node needs no init",
		"n1 n2":                   "add a third",
		"n1 n2 n3 n4":             "add or leave out one",
		"a b c d e f":             "at most five nodes vote",
		"n1 n2 N1":                "n1 is listed twice",
		"n1 fd00::1 fd00:0::1":    "fd00::1 is listed twice",
		"n1,n2,n3":                "an argument of its own",
		"n1 n2 https://n3":        "without scheme, port or brackets",
		"n1 n2 n3:8848":           "without scheme, port or brackets",
		"n1 n2 [fd00::1]":         "without scheme, port or brackets",
		"n1 n2 anna:password@n3":  `"…@n3": it must not contain a user`,
		"n1 n2 localhost":         "the other machines reach",
		"n1 n2 127.0.0.3":         "the other machines reach",
		"n1 n2 fd00::1%$x":        "the other machines reach",
		"n1 n2 192.0.2.300":       "a DNS name or an IP address, such as",
		"n1 n2 n3;id":             "a DNS name or an IP address, such as",
		"n1 n2 -- -n3":            "a DNS name or an IP address, such as",
		"n1 n2 n3 --tls off":      `tls is "off"`,
		"n1 n2 n3 --cluster ../x": `cluster is "../x"`,
	} {
		sh.Expect("init "+line, 2, rule)
	}
	requireNothingWritten(t)
}

func TestInit_OverwritesNothing_AndLeavesNoHalfResult(t *testing.T) {
	sh := start(t)
	sh.OK("init", "n1", "n2", "n3")
	secret := read(t, "production/secret")
	clitest.New(t).Expect("init n1 n2 n3", 1, "/production exists, and nothing was written")
	require.Equal(t, secret, read(t, "production/secret"))

	t.Chdir(t.TempDir())
	sh.Expect("init n1 n2 n3", 1, "the context production exists, and nothing was written")
	requireNothingWritten(t)

	sh.Env.Profiles = profile.StoreIn(filepath.Join(os.DevNull, "rollcall"))
	sh.Expect("init n1 n2 n3", 1, "the context cannot be saved, so nothing was written")
	requireNothingWritten(t)
}
