package settings

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/server"
)

// environmentOf reads entries of the form NAME=VALUE, separated by semicolons.
func environmentOf(entries string) NacosEnvironment {
	values := make(map[string]string)
	for entry := range strings.SplitSeq(entries, ";") {
		name, value, _ := strings.Cut(entry, "=")
		values[name] = value
	}
	return values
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
		require.Contains(t, strings.Join(environmentOf(entries).Advice(server.DefaultConfig()), "\n"), want, entries)
	}
}

func TestNacosProperties_AreRecognizedInEachSpelling(t *testing.T) {
	separators := strings.NewReplacer(".", "_", "-", "_")
	for _, s := range nacosSettings() {
		for property := range strings.FieldsSeq(strings.TrimPrefix(s.properties, memberFile)) {
			property = strings.Replace(property, "*", "enable", 1)
			for _, entry := range []string{
				property,
				strings.ToUpper(separators.Replace(property)),
				strings.ToUpper(separators.Replace(strings.ReplaceAll(property, "-", ""))),
				"JAVA_OPT=-Xmx1g -D" + property,
				"JAVA_OPT_EXT=--" + property,
			} {
				advice := environmentOf("NACOS_DEBUG=n;" + entry + "=x").Advice(server.DefaultConfig())
				require.Len(t, advice, 2, entry)
				require.Contains(t, strings.Join(advice, "\n"), strings.ReplaceAll(s.advice, "`", ""), entry)
			}
		}
	}
}

func TestNacosProperties_AreTranslated(t *testing.T) {
	for entries, want := range map[string]string{
		"NACOS_CORE_AUTH_ENABLED=true":                            "NACOS_CORE_AUTH_ENABLED has no effect: use --anonymous none;",
		"JAVA_OPT=-Dnacos.server.main.port='9000'":                "-Dnacos.server.main.port in JAVA_OPT has no effect: use --port 9000;",
		"NACOS_MEMBER_LIST=n1,n2;SERVER_PORT=9000":                ": use --join n1:7999,n2:7999 --bootstrap-expect 2;",
		"NACOS_SERVER_MAIN_PORT=9000;SERVER_PORT=80":              "NACOS_SERVER_MAIN_PORT, SERVER_PORT have no effect: use --port 9000;",
		"NACOS_DEBUG=n;DB_URL_0=a;db.user[0]=b;DB_SERVICE_HOST=c": "DB_URL_0, db.user[0] have no effect;",
	} {
		require.Contains(t, strings.Join(environmentOf(entries).Advice(server.DefaultConfig()), "\n"), want, entries)
	}
}

func TestNacosVariables_ThoseOfOthersAreIgnored(t *testing.T) {
	for _, entries := range []string{
		"MODE=cluster;JVM_XMS=1g;MEMBER_LIST=a,b;MYSQL_SERVICE_HOST=db;NACOS_SERVERS= ",
		"NACOS_PORT=tcp://127.0.0.2:8848;NACOS_SERVICE_HOST=127.0.0.2;NACOS_SERVER_PORT=tcp://127.0.0.2:8848;NACOS_CONSOLE_PORT=tcp://127.0.0.2:8080",
		"NACOS_SERVER_ADDR=n1:8848;NACOS_NAMESPACE=shop;NACOS_USERNAME=a;NACOS_PASSWORD=b;NACOS_AUTH_USERNAME=a",
		"SERVER_PORT=8080;DB_URL=a;DB_PASSWORD=b;JAVA_OPTS=-Xmx1g -Dserver.port=8080 -- -D",
	} {
		require.Empty(t, environmentOf(entries).Advice(server.DefaultConfig()), entries)
		require.Empty(t, environmentOf(entries).LostCluster(server.DefaultConfig()), entries)
	}
	require.Len(t, environmentOf("NACOS_DEBUG=n;MYSQL_SERVICE_HOST=127.0.0.2;MYSQL_PORT=tcp://127.0.0.2:3306").Advice(server.DefaultConfig()), 1)
}

func TestNacosVariables_SecretsAreNotPrinted(t *testing.T) {
	env := make(NacosEnvironment)
	for _, s := range nacosSettings() {
		for name := range strings.FieldsSeq(s.variables + " " + s.generic + " " + s.properties) {
			env[name] = "anna:hunter2@db n2"
			env["JAVA_OPT"] += " -D" + name + "=anna:hunter2@db"
		}
	}
	text := strings.Join(env.Advice(server.DefaultConfig()), "\n") + env.LostCluster(server.DefaultConfig())
	require.NotContains(t, text, "hunter2")
	for _, s := range nacosSettings() {
		for name := range strings.FieldsSeq(s.variables + " " + s.generic) {
			require.Contains(t, text, name)
		}
	}
}

func TestReference_HasAllNacosSettings(t *testing.T) {
	code := func(names string) string {
		if strings.TrimSpace(names) == "" {
			return ""
		}
		return "`" + strings.Join(strings.Fields(names), "`, `") + "`"
	}
	var table strings.Builder
	for _, s := range nacosSettings() {
		fmt.Fprintf(&table, "| %s | %s | %s |\n", code(s.variables+" "+s.generic), code(s.properties), s.advice)
		for _, flag := range regexp.MustCompile("`--([^`]+)`").FindAllStringSubmatch(s.advice, -1) {
			require.True(t, slices.ContainsFunc(All(), func(s Setting) bool { return s.flag() == flag[1] }), flag[0])
		}
	}
	requireGenerated(t, "nacos.md", "\n| Variable of the image | Property | In Rollcall |\n|---|---|---|\n"+table.String())
}
