package passwords

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aymanbagabas/go-udiff"
	"github.com/stretchr/testify/require"
)

func TestIsSecret_FindsCredentials(t *testing.T) {
	for _, key := range []string{"spring.datasource.password", "api-keys[0]", "secrets.db", "(prod) DB_PWD", "a:b|accessToken", "中.secret"} {
		require.True(t, IsSecret(key, "x"), key)
		require.False(t, IsSecret(key, "true"), key)
	}
	for _, value := range []string{
		"jdbc:mysql://db/a?user=b&password=x", "jdbc:sqlserver://db;Password=x", "redis://:x@cache", "amqp://a:b/c#@mq", "a:x@tcp(db)/a",
		"jdbc:oracle:thin:a/x@db", "password=x", `Module required username="a" password="x";`, `{"a":1,"password":"x"}`, "${DB_PASSWORD:x}",
		"Bearer x", "-----BEGIN PRIVATE KEY-----\nx", "a: 1\npassword: x", "https://a:" + strings.Repeat("x", 500) + "@db",
		"l[0]=--token\nl[1]=x\n", "<arg>--token</arg><arg>x</arg>",
	} {
		require.True(t, IsSecret("url", value), value)
	}
	for _, value := range []string{"", "8080", "jdbc:mysql://db:3306/a?useSSL=false", "ops@example.com", "${PORT:80}", "two words"} {
		require.False(t, IsSecret("server.a[0]", value), value)
	}
}

func TestLines_MasksAPasswordInEveryNotation(t *testing.T) {
	for _, content := range []string{
		"db:\n  password: Kettle\n", "\ufeffpassword: 'Kettle' # of db\r\n", "# password: Kettle\n", "passwords:\n- Kettle\n",
		"secrets:\n# the first\n  db: Kettle\n", "password: |\n  a: b\n\n  Kettle\n", "password: \"a\n  Kettle\"\n",
		"db: {user: a, password: Kettle}\n", "- name: DB_PASSWORD\n  value: Kettle\n", "- password: Kettle\n",
		"db.password=Kettle", "db.password Kettle\n", "db.password:Kettle\n", "db.password:$Kettle\n",
		"db.password=a\\\nKettle\n", "a=1\rpwd=Kettle\r", "export DB_PASS=Kettle\n", "数据库.密码=Kettle\n",
		`{"a":1,"password":"Kettle"}`, "{\n  \"apiKey\":\"Kettle\",\n}", `{"a": "{\"token\":\"Kettle\"}"}`,
		"{\n \"tokens\": [\n  \"Kettle\"\n ]\n}", "[credentials]\ndb = \"Kettle\"\n", "key = \"\"\"\nKettle\n\"\"\"\n",
		`{"name":"PAT","value":"Kettle","isSecret":true}`, `{"isSecret":true,"name":"PAT","value":"Kettle"}`,
		"<password>Kettle</password>", "<password>\n  Kettle\n</password>", `<db user="a" password="Kettle"/>`,
		`<property name="password" value="Kettle"/>`, "url: redis://:Kettle@cache\n", "redis://a:Kettle@cache\n",
		"url=jdbc:mysql://db/a?password=a&Kettle\n", "a: ${DB_PASSWORD:Kettle}\n", "header: Bearer Kettle\n",
		"<property name=\"password\">\n  <value>Kettle</value>\n</property>", `<property value="Kettle" name="password"/>`,
		`<property name="password"><value>Kettle</value></property>`, `<entry key="db.pwd" value="Kettle"/>`,
		`{"props":[{"name":"password","value":"Kettle"}]}`, "base: &a Kettle\ndb:\n  password: *a\n", "oss:\n  sk: Kettle\n",
		"env[0].name: DB_PASSWORD\nenv[0].value: Kettle\n", `{"ak":"a","sk":"Kettle"}`, `{"pwd":"a\",Kettle","b":1}`,
		`{"tokens":["a","Kettle"]}`, "auth:\n  url: https://a:Kettle@b\n", "auth:\n  url: a\n  db: Kettle\n",
		`<prop key="db.password">Kettle</prop>`, `<property name="password">Kettle</property>`, "salt: Kettle\n",
		"<p>\n <name>db.Password</name>\n <value>Kettle</value>\n</p>", "- AddRequestHeader=X-Api-Key, Kettle\n",
		`<springProperty source="db.password" defaultValue="Kettle"/>`, "cmd=mysql --password Kettle\n",
		"url: https://hooks.slack.com/services/T0/B0/Kettle\n",
		"{\"password\":\n \"Kettle\"}", "{\"secret\": { // 一\n \"a\": \"Kettle\"}}",
		"{\"tokens\": [\n \"a\",\n \"Kettle\"]}",
		"{\n \"secret\":\n {\n  \"a\": \"Kettle\"\n }\n}", "\ufeff[{\n\"密码\":\n[\n\"Kettle\"]}]",
		`{"args":["--api-key","Kettle"]}`, "args: ['--token', 'Kettle']\n", `{"a":"[\"--api-key\",\"Kettle\"]"}`,
		"{\"args\": [\n \"--api-key\",\n \"Kettle\"\n]}", "args:\n- --password\n- Kettle\n",
		"args: [--password, Kettle]\n", `["-password","Kettle"]`, `{"a":["--api-key" "Kettle"]}`,
		"{\"args\":[\"--api-key\",\n\"Kettle\"]}", "[ \"a\"\n, \"--token\"\n, \"Kettle\"\n]",
		"args:\n- -token # of db\n# see the vault\n\n- Kettle:1\n", "args:\n- --token\n- >-\n  Kettle\n",
		"args: [--spring.datasource.password, Kettle]\n", `{"args":["--db.password","Kettle"]}`,
		"args:\n  - --db.password\n  - Kettle\n", "cmd: run --db.password Kettle\n",
		"args: [\n  --password, # of db\n  Kettle:1\n]", "args: [--password,\n  Kettle]", "args: [--token\n  , Kettle]",
		"l[0]=--password\nl[1]=Kettle\n", "<arg>--password</arg>\n<arg>Kettle</arg>\n",
		"<a><arg>--password</arg><arg>Kettle</arg></a>", "<arg value=\"--token\"/>\n<arg value=\"Kettle\"/>\n",
		"<v t=\"a\">--token</v> <!-- a -->\n<!--\n b\n-->\n<v t=\"a\"><![CDATA[Kettle]]></v>",
		"<arg>\n --token\n</arg>\n<arg>\n Kettle\n</arg>", "cmd: >\n  run --token\n  Kettle\n",
		"- --token\n-\n  Kettle\n", "- --token\n- |\n  a\n\n  Kettle\n", "- --token\n- -Kettle\n",
		"- --token\n- <Kettle>\n", "#- --token\n#- Kettle\n",
		"- --db[0].password\n- Kettle\n", "run --db[0].password Kettle\n",
		"l[0].a[0]=--token\nl[0].a[1]=Kettle\n", "l[10]=Kettle\nb=1\nl[9]=--token\n", "l[0] --token\nl[1] Kettle\n",
		"\ufeffL_0=--token\r\nL_1=Kettle\r\n", "#l.1=--token\n#l.2=Kettle\n", "l[0]=--token\nl[1]=a\\\nKettle\n",
		`file: "l[0]=--token\nl[1]=Kettle\n"`, `{"file":"args:\r\n- --token\r\n- Kettle"}`,
		"<p><name>db.password</name><value>Kettle</value></p>", "<!-- <a>--token</a> -->\n<!-- <a>Kettle</a> -->",
		"<a>--token</a>\n<!-- <a>Kettle</a> -->\n<a>b</a>", "- --token\n# - Kettle\n- b\n",
		"env[0]: L_0=--token\nenv[1]: L_1=Kettle\n", "l.01=--token\nl.02=Kettle\n",
		"a: --no-auth\n# a, b\nsecrets:\n  db: Kettle\n",
		"<a>--no-auth</a>\n<b>\n<property name=\"password\">\n <value>Kettle</value>\n</property>",
		"{\"a\": 1,,\n\"password\":\n\"Kettle\"}",
		"-----BEGIN RSA PRIVATE KEY-----\nKettle\n-----END RSA PRIVATE KEY-----\n",
	} {
		const after = "\n[server]\nport: 80\n"
		masked := strings.Join(Lines(content+after), "")
		require.NotContains(t, masked, "Kettle", "%q", content)
		require.True(t, strings.HasSuffix(masked, after), "%q hides what follows: %q", content, masked)
		require.True(t, In(content), content)
	}
}

func TestLines_JSONWithComments_MasksAPassword(t *testing.T) {
	for _, members := range []string{
		` "password": "Kettle" // of db`, ` "password": /* of db */ "Kettle"`, ` /* of db */ "password": "Kettle"`,
		` "password" /* of db */ : "Kettle"`, ` "a": 1, "password"/**/: "Kettle"`, ` // "password": "Kettle"`,
		` "a": 1 // password: Kettle`, " /*\n  * \"password\": \"Kettle\"\n  */",
		" \"password\": // of db\n  \"Kettle\"", " \"secrets\": {\n// the first\n  \"db\": \"Kettle\"\n }",
		" \"secrets\": {\n/* the\nfirst */\n  \"db\": \"Kettle\"\n }",
		" \"secrets\": {\n//  \"db\": \"Kettle\"\n }",
		" /* all */ \"tokens\": [\n  \"Kettle\"\n ]", " \"tokens\": [ // all\n  \"Kettle\"\n ]",
		" \"name\": \"password\",\n // of db\n \"value\": \"Kettle\"",
	} {
		const after = "\n \"port\": 80\n}\n"
		masked := strings.Join(Lines("{\n"+members+after), "")
		require.NotContains(t, masked, "Kettle", "%q", members)
		require.True(t, strings.HasSuffix(masked, after), "%q hides what follows: %q", members, masked)
	}
}

func TestLines_KeepsWhatIsNoPassword(t *testing.T) {
	for _, content := range []string{
		"password: ${db.password}\n", "password: \"${DB_PASSWORD}\"\n", "<password>${db.password}</password>\n",
		"session:\n  timeout: 30m\nauth:\n  enabled: true\npool: 10\n", "author: anna\n", "mail: ops@example.com\n",
		"url: jdbc:mysql://db:3306/a?useSSL=false\n", "{\n  \"auth\": {\n  },\n  \"pool\": 1\n}\n", "password:\n",
		"key-serializer: A\nrouting-key: a\nkeyspace: a\nmax-tokens: 10\nkey-prefix: a\ntask: a\n",
		"auth:\n  whitelist:\n  - /admin\n  issuer-uri: https://a\n", "feign.auth-service.url=http://a\n",
		"com.shop.auth: DEBUG\nauth.exclude-paths: /a\noauth.client-id: a\n", `<entry key="timeout">1</entry>`,
		`<entry key="pool" value="1"/>`, `<property name="password" value="${db.password}"/>`,
		`{"args":["--port","80","--token-url","a"]}`, "args:\n- --port\n- 80\n- --key-path\n- /a\n",
		"flag=--no-auth\nport=80\n", "args: [\n  --no-auth,\n  --verbose,\n]\n", "l[0]=--no-auth\nl[1]=--verbose\n",
		"services:\n- user-auth\n- orders\n", "services: [user-auth, orders]\n",
		"a[0]=--no-auth\nb[1]=80\n", "<a><arg>--no-auth</arg></a>\n<port>80</port>\n", "- cmd: --no-auth\n- name: b\n",
		"<arg>--no-auth</arg><arg>-v</arg>", "{\"a\": \"--no-auth\",\n\"port\": 80}", "flag=--no-auth\n[server]\n",
	} {
		require.Equal(t, content, strings.Join(Lines(content), ""))
	}
}

func TestLines_KeepsWhatFollowsAPassword(t *testing.T) {
	for _, line := range []string{
		`{"password":%s,"host":"db"}`, "url: jdbc:mysql://db/a?password=%s&timeout=1", "<a><pwd>%s</pwd><host>db</host></a>",
		`{"args":["--api-key",%s,"--port","80"]}`,
	} {
		password := "Kettle"
		if line[0] == '{' {
			password = `"Kettle"`
		}
		require.Equal(t, []string{fmt.Sprintf(line, Mask)}, Lines(fmt.Sprintf(line, password)))
	}
}

func TestLines_KeepsTheLinesOfAnyList(t *testing.T) {
	parts := strings.Split(`--token|-v|Kettle|- |-|,|"|\|#|//|<a>|</a>|<a value=|/>|<!--|-->|{|[|]|l[0]=|l[1]=|:| `+
		"|\n|\n|\r\n", "|")
	random := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		var content strings.Builder
		for range random.IntN(16) {
			content.WriteString(parts[random.IntN(len(parts))])
		}
		require.Len(t, Lines(content.String()), len(slices.Collect(strings.Lines(content.String()))), "%q", &content)
	}
}

func TestWithoutCredentialsOf_HidesOnlyThoseOfTheLine(t *testing.T) {
	const content = "pool: *Many\npassword: *Kettle9\n"
	require.Equal(t, "unknown anchor '******'", WithoutCredentialsOf(content, 2, "unknown anchor 'Kettle9'"))
	require.Equal(t, "unknown anchor 'Many'", WithoutCredentialsOf(content, 1, "unknown anchor 'Many'"))
}

func TestDiff_ShowsAChangedPasswordAsChanged(t *testing.T) {
	const content = "user: shop\npassword: %s\npool: %d\n"
	require.Equal(t, "--- a\n+++ b\n@@ -1,3 +1,3 @@\n user: shop\n password: ******\n-pool: 1\n+pool: 2\n",
		Diff("a", "b", fmt.Sprintf(content, "x", 1), fmt.Sprintf(content, "x", 2), false))
	require.Equal(t,
		"--- a\n+++ b\n@@ -1,3 +1,3 @@\n user: shop\n-password: ******\n+password: ****** (changed)\n pool: 1\n",
		Diff("a", "b", fmt.Sprintf(content, "x", 1), fmt.Sprintf(content, "y", 1), false))
}

func TestDiff_DiffersFromThePlainOneOnlyInItsMasks(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	content := func() string {
		var text strings.Builder
		for n := range random.IntN(40) {
			if random.IntN(12) > 0 {
				fmt.Fprintf(&text, "%s%d: Kettle\n", [...]string{"a", "pwd"}[n%2], n)
			}
		}
		return strings.TrimSuffix(text.String(), [...]string{"", "\n"}[random.IntN(2)])
	}
	for range 2000 {
		before := content()
		after := content()
		want := strings.Split(udiff.Unified("a", "b", before, after), "\n")
		for n, line := range want {
			if strings.Contains(line, "pwd") {
				want[n] = strings.Replace(line, "Kettle", Mask, 1)
			}
		}
		got := strings.ReplaceAll(Diff("a", "b", before, after, false), changed, Mask)
		require.Equal(t, strings.Join(want, "\n"), got)
	}
}
