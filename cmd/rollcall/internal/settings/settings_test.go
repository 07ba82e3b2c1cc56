package settings

import (
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/server"
)

func settingByKey(t *testing.T, key string) Setting {
	t.Helper()
	for _, s := range All() {
		if s.Key == key {
			return s
		}
	}
	require.FailNow(t, "no such setting", key)
	return Setting{}
}

// inEverySource gives a value in a file, a variable and a flag, and checks what each of them loads.
func inEverySource(t *testing.T, key, text string, check func(t *testing.T, got any, err error)) {
	t.Helper()
	s := settingByKey(t, key)
	for _, source := range []string{"file", "quoted", "variable", "flag"} {
		t.Run(key+"="+text+"/"+source, func(t *testing.T) {
			file, flags := "bind: 127.0.0.1\n", pflag.NewFlagSet("test", pflag.ContinueOnError)
			AddFlags(flags)
			var args []string
			switch source {
			case "file":
				file += key + ": " + text
			case "quoted":
				file += key + ": " + strconv.Quote(text)
			case "variable":
				t.Setenv(s.Env(), text)
			default:
				args = []string{"--" + s.flag() + "=" + text}
			}
			var cfg server.Config
			err := flags.Parse(args)
			if err == nil {
				cfg, err = load(t, file, args...)
			}
			check(t, s.field(&cfg).Interface(), err)
		})
	}
}

func TestSettings_MeanTheSameInEverySource(t *testing.T) {
	t.Setenv("HOME", "/home/ann")
	for _, c := range []struct {
		key, text string
		want      any
	}{
		{"push.cpu", "50", 50},
		{"keep-overrides", "yes", true},
		{"keep-overrides", "On", true},
		{"keep-overrides", "1", true},
		{"keep-overrides", "NO", false},
		{"auth", "Observe", "observe"},
		{"anonymous", "READ", "read"},
		{"tls", "OFF", "off"},
		{"log-format", "JSON", "json"},
		{"log-level", "INFO+2", "INFO+2"},
		{"node", "010", "010"},
		{"node", "true", "true"},
		{"cluster", "1.10", "1.10"},
		{"cluster", "2026-01-02", "2026-01-02"},
		{"data-dir", "~/rollcall", "/home/ann/rollcall"},
		{"data-dir", "./~", "./~"},
		{"idle", "1M 30 S", 90 * time.Second},
		{"token-ttl", "1d", 24 * time.Hour},
		{"token-ttl", ".5d12h", 24 * time.Hour},
		{"token-ttl", "2 W", 14 * 24 * time.Hour},
		{"token-ttl", "60000000000", time.Minute},
		{"linger", "0", time.Duration(0)},
		{"check-rate", "6_000", 6000},
		{"check-rate", "1e3", 1000},
		{"check-rate", "20.0", 20},
		{"check-rate", "0x10", 16},
		{"port", "08858", 8858},
		{"appconfig-limit", "2 GiB", 2048},
		{"appconfig-limit", "64mb", 64},
		{"appconfig-version-age", "Never", time.Duration(math.MaxInt64)},
		{"appconfig-version-age", "30d", 720 * time.Hour},
		{"join", "127.0.0.1:1, 127.0.0.1:2 [::1]:3,", "127.0.0.1:1,127.0.0.1:2,[::1]:3"},
	} {
		inEverySource(t, c.key, c.text, func(t *testing.T, got any, err error) {
			t.Helper()
			require.NoError(t, err)
			require.Equal(t, c.want, got)
		})
	}
}

func TestSettings_RefusalQuotesWhatWasWritten(t *testing.T) {
	for _, c := range []struct{ key, text, want string }{
		{"idle", "6", "needs its unit, such as 6s"},
		{"push.ack", "1.5", "needs its unit"},
		{"grace", "1y", "ms, s, m, h, d or w"},
		{"grace", "1.2.3d", "d or w"},
		{"grace", "999999w", "d or w"},
		{"token-ttl", "18000000", "needs its unit"},
		{"data-dir", "$HOME/x", "variables are not replaced"},
		{"audit-log", "${LOGS}/x", "variables are not replaced"},
		{"grace", "1 5s", "d or w"},
		{"check-rate", "5.000", "without separators"},
		{"check-rate", "5,000", "without separators"},
		{"check-rate", "2.5", "whole number"},
		{"check-rate", "010", "8 or 10"},
		{"check-rate", "true", "whole number"},
		{"check-rate", "99999999999999999999", "too large"},
		{"appconfig-limit", "100KB", "whole number of MB"},
		{"appconfig-version-age", "forever", "never also works"},
		{"appconfig-version-age", "600000000", "needs its unit"},
		{"grace", "never", "it must be a duration"},
		{"keep-overrides", "ture", "true or false"},
		{"tls", "false", "optional, require or off"},
		{"auth", "Enforc", "enforce, observe-clients or observe"},
		{"log-level", "Loud", "debug, info"},
		{"join", "127.0.0.1:port", "gossip port"},
		{"pprof", "127.0.0.1:70000", "host:port"},
		{"data-dir", "~ann/data", "another user"},
	} {
		inEverySource(t, c.key, c.text, func(t *testing.T, _ any, err error) {
			t.Helper()
			require.ErrorContains(t, err, strconv.Quote(c.text))
			require.ErrorContains(t, err, c.want)
		})
	}
}

// A field of a type that parse does not know would fail only when a user sets it.
func TestSettings_ReadTheirOwnDefaults(t *testing.T) {
	var args []string
	for _, s := range All() {
		args = append(args, fmt.Sprintf("--%s=%v", s.flag(), s.Default))
		require.Contains(t, []string{"", "B", "KB", "MB", "GB"}, s.tag.Get("unit"), s.Key)
	}
	cfg, err := load(t, "", args...)
	require.NoError(t, err)
	want := server.DefaultConfig()
	want.IdleSet, want.GraceSet = true, true
	require.Equal(t, want, cfg)
}

func TestSettings_FormsOfYAML(t *testing.T) {
	want := server.DefaultConfig()
	want.CheckDeny, want.Push.CPU = "127.0.0.2,::1", 50
	for _, file := range []string{
		"check-deny: [127.0.0.2, '::1']\npush.cpu: 50",
		"check-deny:\n- 127.0.0.2\n- ::1\npush:\n  cpu: 50\npush.ack: 5s",
		"check-deny: |\n  127.0.0.2\n  ::1\npush: {<<: {cpu: 10}, cpu: 50}",
		"---\ncheck-deny: 127.0.0.2,::1\npush.cpu: 50\nport:\ngrpc-port: ''\ntls-cert: ~\npush:\n---\n# the end\n",
		`{"check-deny": ["127.0.0.2", "::1"], "push": {"cpu": 50}}`,
		"\uFEFFcheck-deny: 127.0.0.2,::1\rpush.cpu: 50\rpush.ack: &d 5s\rbeat-interval: *d\r",
		savedByPowerShell("check-deny: 127.0.0.2,::1\npush.cpu: 50\n"),
	} {
		cfg, err := load(t, file)
		require.NoError(t, err, file)
		require.Equal(t, want, cfg, file)
	}
	_, err := load(t, settingsExample)
	require.NoError(t, err)
}

func TestSettings_FaultOfAFileNamesItsCause(t *testing.T) {
	for file, want := range map[string]string{
		"port: 9000\n---\nport: 9001":        "line 2: a second YAML document",
		"push.cpu: 5\npush:\n  cpu: 6":       "line 3: push.cpu is also set in line 1",
		"port: 9000\nport: 9001":             `"port" already defined at line 1`,
		"push.cpu: 500":                      "push.cpu is 500",
		"push: 5":                            "group of keys",
		"port: [1, 2]":                       "single value",
		"join: [{a: b}]":                     "single value",
		"Auth: enforce":                      "did you mean auth?",
		"data_dir: x":                        "did you mean data-dir?",
		"push-cpu: 5":                        "did you mean push.cpu?",
		"server.port: 1":                     "did you mean port?",
		"bind: 127.0.0.1\nprot: 1":           `line 2: unknown key "prot"; did you mean port?`,
		"# nodes\n127.0.0.1:8848\n":          "line 2: expected `key: value`",
		"server.port=8848\nnacos.x=a: b\n":   "line 2: mapping values are not allowed",
		"push:\n\tcpu: 5":                    "line 2: found character that cannot start any token",
		"```yaml\nport: 1\n```":              "line 1: found character that cannot start any token",
		"port:\u00a01\nnode: a":              "line 2: mapping values are not allowed",
		"port\uff1a1":                        "line 1: expected `key: value`",
		`node: "n1"# first`:                  "line 1: found a comment without preceding whitespace",
		"port:8848":                          "a space after the colon",
		"# \xd5\xc5\xc8\xfd\nport: 9000":     "not UTF-8: line 1",
		"port: 9000\ngrpc-port: 9000":        "port and grpc-port are both 9000",
		`data-dir: "C:\rollcall"`:            "control character",
		"push: &p\n  <<: *p\n  cpu: 5\nx: 1": "line 2: merge-key: cyclic merge alias",
	} {
		_, err := load(t, file)
		require.ErrorContains(t, err, want, file)
	}
}

func TestSettings_RepeatedFlags(t *testing.T) {
	cfg, err := load(t, "check-deny: 127.0.0.9", "--check-deny", "127.0.0.2", "--check-deny", "127.0.0.3,::1",
		"--anonymous-from", "127.0.0.2", "--anonymous-from=", "--port", "9000", "--port", "9001", "--leave-on-stop")
	require.NoError(t, err)
	require.Equal(t, "127.0.0.2,127.0.0.3,::1", cfg.CheckDeny)
	require.Empty(t, cfg.AnonymousFrom)
	require.Equal(t, 9001, cfg.Port)
	require.True(t, cfg.LeaveOnStop)
}

// savedByPowerShell returns a text in UTF-16 with a byte order mark and CRLF.
func savedByPowerShell(text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune("\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n"))) {
		out = binary.LittleEndian.AppendUint16(out, unit)
	}
	return string(out)
}

// Any file is refused by name, or has values that mean the same as flags.
func FuzzSettings(f *testing.F) {
	for _, seed := range []string{
		settingsExample, "", "---\n---\n", "idle: 6", "node: 010\ncheck-rate: 5.000", "push: &p {<<: *p}", "? [a]\n: b", "join: &j [*j]",
		"appconfig-limit: 9999999999GB", "keep-overrides: ON\ngrace: 1 m", "node: !!binary /w==", "127.0.0.1:8848", "a=b", "port: .inf", "~: 1",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		values, err := Parse("node.yaml", text)
		if err != nil {
			require.True(t, strings.HasPrefix(err.Error(), "node.yaml"), err)
			return
		}
		for key, value := range values {
			if value != nil {
				flag := Flag{Setting: settingByKey(t, key)}
				require.NoError(t, flag.Set(fmt.Sprint(value)))
				require.Equal(t, value, flag.value)
			}
		}
	})
}

func TestSettings_EmptyVariableIsUnset(t *testing.T) {
	for _, s := range All() {
		t.Setenv(s.Env(), "")
	}
	cfg, err := load(t, "")
	require.NoError(t, err)
	require.Equal(t, server.DefaultConfig(), cfg)
	warnings := doubts(t)
	require.Contains(t, warnings, "clear the setting with --anonymous-from=")
	require.NotContains(t, warnings, "ROLLCALL_PORT")

	t.Setenv("ROLLCALL_DATADIR", "x")
	_, err = load(t, "")
	require.ErrorContains(t, err, "did you mean ROLLCALL_DATA_DIR?")
}

// A node that has its data in a folder named ~ must not start empty.
func TestSettings_ExistingFolderNamedTildeIsKept(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("~/data", 0o700))
	cfg, err := load(t, "data-dir: ~/data")
	require.NoError(t, err)
	require.Equal(t, "~/data", cfg.DataDir)
	warnings := doubts(t, "--data-dir", "~/data")
	require.Contains(t, warnings, "write ./~/data")
}

// doubts returns the warnings about doubtful settings for some flags.
func doubts(t *testing.T, args ...string) string {
	t.Helper()
	flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
	AddFlags(flags)
	require.NoError(t, flags.Parse(args))
	_, warnings, err := Load("", flags, input.ProcessVariables())
	require.NoError(t, err)
	return strings.Join(warnings, "\n")
}
