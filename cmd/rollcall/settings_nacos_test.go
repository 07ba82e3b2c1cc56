package main

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server"
)

// environmentOf reads entries of the form NAME=VALUE, separated by semicolons.
func environmentOf(entries string) nacosEnvironment {
	values := make(map[string]string)
	for entry := range strings.SplitSeq(entries, ";") {
		name, value, _ := strings.Cut(entry, "=")
		values[name] = value
	}
	return func(name string) string { return values[name] }
}

func TestNacosVariables_AreTranslated(t *testing.T) {
	for entries, want := range map[string]string{
		"NACOS_SERVERS=n1:8848 n2:8850  [::1]:8848":          "NACOS_SERVERS has no effect: use --join n1:7847,n2:7849,[::1]:7847 --bootstrap-expect 3;",
		"NACOS_SERVERS=n1 n2 n1;NACOS_APPLICATION_PORT=9000": ": use --join n1:7999,n2:7999 --bootstrap-expect 2;",
		"MEMBER_LIST=n1:8847?raft_port=1,n2;NACOS_DEBUG=n":   ": use --join n1:7846,n2:7847 --bootstrap-expect 2;",
		"NACOS_SERVERS=n1:80 n2:80":                          "NACOS_SERVERS has no effect; --join has",
		"NACOS_SERVERS=n1 n2;MODE=standalone":                "NACOS_SERVERS has no effect; --join has",
		"NACOS_REPLICAS=3":                                   ": use --bootstrap-expect 3;",
		"NACOS_SERVER_PORT=9000":                             ": use --port 9000;",
		"NACOS_APPLICATION_PORT=8848":                        ": remove it, the node has --port 8848 already;",
		"NACOS_SERVER_IP=127.0.0.2":                          ": use --advertise 127.0.0.2;",
		"NACOS_SERVER_IP=n1":                                 "NACOS_SERVER_IP has no effect; --advertise is",
		"SERVER_SERVLET_CONTEXTPATH=/":                       ": use --context-path /;",
		"NACOS_AUTH_ENABLE=TRUE":                             ": use --anonymous none;",
		"NACOS_AUTH_ENABLE=false":                            ": use --anonymous write;",
		"NACOS_AUTH_TOKEN_EXPIRE_SECONDS=3600":               ": use --token-ttl 3600s;",
		"NACOS_AUTH_TOKEN_EXPIRE_SECONDS=5":                  "has no effect; --token-ttl is",
		"NACOS_CONSOLE_PORT=8080":                            ": use --console 0.0.0.0:8080;",
		"NACOS_CONSOLE_UI_ENABLED=false":                     ": use --console off;",
		"PREFER_HOST_MODE=ip;JVM_XMS=1g;JVM_XMX=1g":          "JVM_XMS, JVM_XMX have no effect; no setting is needed",
		"MYSQL_SERVICE_DB_NAME=nacos;MYSQL_SERVICE_HOST=db":  "MYSQL_SERVICE_DB_NAME, MYSQL_SERVICE_HOST have no effect; no database",
	} {
		require.Contains(t, strings.Join(environmentOf(entries).advice(server.DefaultConfig()), "\n"), want, entries)
	}
}

func TestNacosVariables_ThoseOfOthersAreIgnored(t *testing.T) {
	for _, entries := range []string{
		"MODE=cluster;JVM_XMS=1g;MEMBER_LIST=a,b;MYSQL_SERVICE_HOST=db;NACOS_SERVERS= ",
		"NACOS_PORT=tcp://127.0.0.2:8848;NACOS_SERVICE_HOST=127.0.0.2;NACOS_SERVER_PORT=tcp://127.0.0.2:8848;NACOS_CONSOLE_PORT=tcp://127.0.0.2:8080",
		"NACOS_SERVER_ADDR=n1:8848;NACOS_NAMESPACE=shop;NACOS_USERNAME=a;NACOS_PASSWORD=b;NACOS_AUTH_USERNAME=a",
	} {
		require.Empty(t, environmentOf(entries).advice(server.DefaultConfig()), entries)
		require.Empty(t, environmentOf(entries).lostCluster(server.DefaultConfig()), entries)
	}
	require.Len(t, environmentOf("NACOS_DEBUG=n;MYSQL_SERVICE_HOST=127.0.0.2;MYSQL_PORT=tcp://127.0.0.2:3306").advice(server.DefaultConfig()), 1)
}

func TestNacosVariables_SecretsAreNotPrinted(t *testing.T) {
	env := nacosEnvironment(func(string) string { return "anna:hunter2@db n2" })
	text := strings.Join(env.advice(server.DefaultConfig()), "\n") + env.lostCluster(server.DefaultConfig())
	require.NotContains(t, text, "hunter2")
	for _, s := range nacosSettings() {
		for name := range strings.FieldsSeq(s.variables + " " + s.generic) {
			require.Contains(t, text, name)
		}
	}
}

func TestNacosVariables_LostCluster(t *testing.T) {
	alone, joined := server.DefaultConfig(), server.DefaultConfig()
	joined.Join = "n1:7847"
	for entries, want := range map[string]string{
		"NACOS_SERVERS=n1 n2 n3":           "with --join n1:7847,n2:7847,n3:7847 --bootstrap-expect 3 and --secret-file",
		"NACOS_SERVERS=n1:x n2":            "although NACOS_SERVERS asks",
		"NACOS_REPLICAS=3":                 "although NACOS_REPLICAS asks",
		"MODE=cluster;PREFER_HOST_MODE=ip": "although MODE asks",
	} {
		require.Contains(t, environmentOf(entries).lostCluster(alone), want)
		require.Empty(t, environmentOf(entries).lostCluster(joined))
	}
	for _, entries := range []string{"NACOS_SERVERS=n1", "NACOS_REPLICAS=1", "NACOS_SERVERS=n1 n2;MODE=standalone"} {
		require.Empty(t, environmentOf(entries).lostCluster(alone), entries)
	}

	var log bytes.Buffer
	warnOfLostCluster(slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelError})), "text")()
	require.Contains(t, log.String(), `level=ERROR msg="no cluster" advice=text`)
}

func TestConfigValidate_WarnsOfNacosVariables(t *testing.T) {
	t.Setenv("NACOS_SERVERS", "n1 n2 n3")
	text := executeLine(t, "config validate --bind 127.0.0.1 --data-dir "+t.TempDir(), 0, "warning: NACOS_SERVERS has no effect")
	require.Contains(t, text, "warning: THIS NODE IS STANDALONE")
}

func TestNacosSettingsPage_IsCurrent(t *testing.T) {
	code := func(names string) string {
		return strings.Join(namesOf(strings.Fields(names), func(name string) string { return "`" + name + "`" }), ", ")
	}
	var table strings.Builder
	for _, s := range nacosSettings() {
		fmt.Fprintf(&table, "| %s | %s | %s |\n", code(s.variables+" "+s.generic), code(s.properties), s.advice)
		for _, flag := range regexp.MustCompile("`--([^`]+)`").FindAllStringSubmatch(s.advice, -1) {
			require.True(t, slices.ContainsFunc(settings(), func(s setting) bool { return s.flag() == flag[1] }), flag[0])
		}
	}
	page, err := os.ReadFile("../../docs/nacos-settings.md")
	require.NoError(t, err)
	require.True(t, strings.HasSuffix(string(page), "|---|---|---|\n"+table.String()), "the page must end with these rows:\n%s", &table)
}
