package migrate_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/bcrypt"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/internal/admin"
	"rollcall/internal/admin/admintest"
	"rollcall/naming"
)

func db() naming.ServiceKey {
	return naming.ServiceKey{Namespace: "shop", Group: naming.DefaultGroup, Name: "db"}
}

func TestMigrate_CopiesAllNamespaces_AndCatchesUp(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	from.OK("namespace", "add", "test", "--name", "Test")
	from.write("POST", "instance", "") // in a namespace that was never created
	from.list("/v1/cs/configs*", `{"tenant":"ghost"}`)
	require.NoError(t, admintest.Set(t.Context(), from.Admin, naming.ServiceKey{Namespace: "ghost", Group: "g", Name: "a"}, "1", ""))
	for _, name := range []string{"changed", "edited", "gone"} {
		from.setConfig(name, "1")
	}
	from.setConfig("shop.Orders", "a", "--group", "mapping")
	to.setConfig("shop.Orders", "b", "--group", "mapping")

	plan, _ := to.migrate(0, "--from", from.url, "--dry-run")
	require.Equal(t, []string{"ghost", "public", "shop", "test"}, plan.Namespaces)
	require.False(t, plan.Equal)
	require.Equal(t, "public\n", to.OK("namespace", "list", "-o", "name"))
	done, _ := to.migrate(0, "--from", from.url)
	require.True(t, done.Equal)
	require.Equal(t, []int{7, 7}, []int{copied(plan), copied(done)})
	again, _ := to.migrate(0, "--from", from.url)
	require.Zero(t, copied(again))
	to.Expect("migrate --from "+from.url+" -n test", 0, "in 1 namespace\n")

	from.setConfig("changed", "2")
	from.setConfig("edited", "2")
	to.setConfig("edited", "ours")
	from.OK("appconfig", "remove", "gone")
	_, text := to.migrate(1, "--from", from.url)
	require.Contains(t, text, "edited in group DEFAULT_GROUP stays as it is")
	for name, want := range map[string]string{"changed": "2", "edited": "ours", "gone": "1"} {
		require.Equal(t, want, to.OK("appconfig", "get", name))
	}
}

func TestMigrate_ReplacesTheValuesOfTheTarget(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	for _, s := range []side{from.side, to} {
		s.write("POST", "instance", "port=2")
		s.write("PUT", "cluster", `clusterName=east&healthChecker={"type":"NONE"}`)
		s.write("POST", "instance", `clusterName=east&metadata={"a":"1"}`)
		s.write("POST", "instance", "serviceName=orders&"+lasting)
	}
	from.write("POST", "instance", "port=2&weight=3")
	to.write("POST", "instance", "port=3")
	to.write("PUT", "instance", `clusterName=east&weight=7&enabled=false&metadata={"a":"2","b":"3"}`)
	to.write("PUT", "health/instance", "clusterName=east&healthy=false")
	to.write("PUT", "cluster", `healthChecker={"type":"NONE"}&metadata={"c":"4"}`)
	to.write("PUT", "service", `serviceName=orders&protectThreshold=0.5&metadata={"a":"1"}&`+
		`selector={"type":"label","expression":"CONSUMER.label.a = PROVIDER.label.a"}`)

	_, text := to.migrate(0, "--from", from.url, "--dry-run", "--replace-service", "*")
	require.Contains(t, text, "127.0.0.1:1 in cluster east: weight is 1 at the source, 7 at the target")
	require.Contains(t, text, "orders: protectThreshold is 0 at the source, 0.5 at the target")
	_, text = to.migrate(0, "--from", from.url, "--replace-service", "*")
	require.Contains(t, text, "127.0.0.1:3 in cluster DEFAULT: it is only at the target")
	east, err := to.Admin.FindInstances(t.Context(), api.InstanceFilter{ServiceName: api.ServiceNameOf(db()), Cluster: "east"})
	require.NoError(t, err)
	require.Equal(t, api.InstanceValues{Weight: 1, Enabled: true, Metadata: map[string]string{"a": "1"}}, east.Items[0].InstanceValues)
	require.True(t, east.Items[0].Health.Healthy)
	require.NotContains(t, to.OK("instance", "list", "db", "-n", "shop", "--state", "overridden"), "127.0.0.1:2")
	require.Empty(t, clitest.JSON[api.Service](to.Shell, "service get orders -n shop").Metadata)
}

func TestMigrate_DisabledInstance_GetsNoTrafficAfterItsMove(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	for _, port := range []string{"1", "2", "3"} {
		from.write("POST", "instance", lasting+"&port="+port)
	}
	from.write("PUT", "instance", "ephemeral=true&enabled=false")
	from.write("PUT", "instance", `ephemeral=true&port=2&weight=0&metadata={"lane":"blue","other":"x"}`)
	from.write("PUT", "instance", "ephemeral=true&port=3&enabled=false")
	_, text := to.migrate(0, "--from", from.url)
	require.Contains(t, text, "--override-metadata")
	from.write("PUT", "instance", "ephemeral=true&port=3&enabled=true")
	to.migrate(0, "--from", from.url, "--override-metadata", "lane")

	from.write("DELETE", "instance", "ephemeral=true")
	_, text = to.migrate(0, "--from", from.url)
	require.Contains(t, text, "127.0.0.1:1 in cluster DEFAULT: Rollcall has an override for an instance that neither")

	for _, port := range []string{"1", "2", "3"} {
		to.write("POST", "instance", lasting+"&port="+port)
	}
	list, err := to.Admin.Instances(t.Context(), db(), "", false)
	require.NoError(t, err)
	require.Len(t, list.Hosts, 2)
	require.Equal(t, []any{2, 0.0, "blue", ""}, []any{list.Hosts[0].Port, list.Hosts[0].Weight, list.Hosts[0].Metadata["lane"], list.Hosts[0].Metadata["other"]})
}

func TestMigrate_LeavesCopiesOut_AndNamesWhatKeepsClientsFromMoving(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	from.write("POST", "instance", lasting)
	from.answers.Store("GET /v1/ns/catalog/instances",
		`{"count":1,"list":[{"instanceId":"1#copy","ip":"127.0.0.1","port":1,"clusterName":"DEFAULT","weight":5,"ephemeral":true}]}`)
	from.answers.Store("GET /v1/console/server/state", `{"version":"2.1.0"}`)
	report, text := to.migrate(0, "--from", from.url, "--dry-run")
	require.Zero(t, copied(report))
	for _, want := range []string{"Nacos 2.1.0 has no batch", "such as 127.0.0.1:1; move them by a restart", "--auth observe-clients"} {
		require.Contains(t, text, want)
	}
}

func TestMigrate_FailsForWhatItDidNotCopy(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	to.Expect("migrate", 2, "either --from or --to")
	to.Expect("migrate --from a --to b", 2, "either --from or --to")
	to.Expect("migrate --to "+from.url+" --namespace=", 2, "--namespace is empty")
	to.Expect("migrate --from "+from.url+" -n shop", 1, "has no namespace shop")
	to.Expect("migrate --from "+clitest.StoppedServer(), 1, "read the namespaces of the Nacos server")

	from.write("POST", "instance", "")
	for answer, want := range map[string]string{
		`{"count":1,"list":[{"ip":"127.0.0.1","port":1,"clusterName":"DEFAULT","weight":20000}]}`: "different: persistent instances",
		`{"count":2,"list":[]}`: "only 0 of 2",
		`{"count":1,"li`:        "unknown: service settings shop/DEFAULT_GROUP@@db",
		`{}`:                    "is no list",
	} {
		from.answers.Store("GET /v1/ns/catalog/instances", answer)
		require.NotContains(t, to.Expect("migrate --from "+from.url, 1, want), "has the stored data")
	}
	from.answers.Delete("GET /v1/ns/catalog/instances")
	from.answers.Store("POST /v1/ns/instance", "ok") // accepted, and not stored
	to.write("POST", "instance", "port=2")
	to.Expect("migrate --to "+from.url, 1, "127.0.0.1:2 in cluster DEFAULT: it is missing at the target")
}

func TestMigrate_SecretsOfChecks(t *testing.T) {
	t.Parallel()
	other, here := startNacos(t), startSide(t)
	other.write("POST", "instance", "")
	other.answers.Store("GET /v1/ns/catalog/service", `{"service":{},"clusters":[{"name":"DEFAULT","useIPPort4Check":true,"defaultCheckPort":80,
		"healthChecker":{"type":"HTTP","path":"/a?token=s3","headers":"X-Key:s3|A:(b","expectedResponseCode":200}}]}`)
	here.migrate(0, "--from", other.url)
	_, text := here.migrate(0, "--to", other.url, "--dry-run")
	require.Contains(t, text, "notice: DEFAULT_GROUP@@db cluster DEFAULT: Rollcall does not give out the secrets")

	here.write("PUT", "cluster", `healthChecker={"type":"HTTP","path":"/a?token=s3","headers":"X-Key:s3|B:c"}`)
	_, text = here.migrate(1, "--from", other.url, "--dry-run")
	require.Contains(t, text, "the field headers of the check differs")
	require.NotContains(t, text, "s3")

	other.answers.Delete("GET /v1/ns/catalog/service")
	_, text = here.migrate(1, "--to", other.url)
	require.Contains(t, text, "different: DEFAULT_GROUP@@db cluster DEFAULT: Rollcall does not give out the secrets")
	require.NotContains(t, other.OK("service", "get", "db", "-n", "shop", "-o", "json"), "HTTP")
}

func TestMigrate_FirstUsers_DoNotLockTheOperatorOut(t *testing.T) {
	t.Parallel()
	from, node := startNacos(t), clitest.StartWithoutUsers(t)
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	require.NoError(t, err)
	from.list("/v1/auth/users", `{"username":"a","password":"`+string(hash)+`"},{"username":"b","password":"`+string(hash)+`"}`)
	from.list("/v1/auth/roles", `{"username":"a","role":"shop"}`)
	from.list("/v1/auth/permissions", `{"role":"shop","resource":"shop:*:*","action":"rw"}`)
	anonymous := clitest.New(t).With("ROLLCALL_SERVER", node.HTTPAddr())
	operator := side{anonymous.With("ROLLCALL_DATA_DIR", node.DataDir), node, t}

	anonymous.Expect("migrate --from "+from.url, 1, "would lose its access")
	plan, _ := operator.migrate(0, "--from", from.url, "--dry-run")
	require.Equal(t, 3, copied(plan))
	done, _ := operator.migrate(0, "--from", from.url)
	require.Equal(t, 3, copied(done))
	plain, err := admin.New(node.HTTPAddr(), "", "test")
	require.NoError(t, err)
	_, _, err = plain.Login(t.Context(), "b", "secret")
	require.NoError(t, err)

	from.list("/v1/auth/permissions", `{"role":"shop","resource":"shop:*:*","action":"rw"},{"role":"shop","resource":"public:*:*","action":"r"}`)
	_, notice := operator.migrate(0, "--from", from.url)
	require.Contains(t, notice, "notice: : rule r public:*:* of role shop is left out")

	from.list("/v1/auth/permissions", `{"role":"other","resource":"(a|b):*:*","action":"rw"}`)
	_, text := operator.migrate(1, "--from", from.url, "--dry-run")
	require.Contains(t, text, "regular expression")
}

func TestMigrate_Back_ReplacesConfigurations_AndNamesWhatCannotReturn(t *testing.T) {
	t.Parallel()
	to, here := startNacos(t), startSide(t)
	here.OK("namespace", "add", "shop", "--name", "Shop")
	here.setConfig("app.yaml", "a: 2", "-n", "shop")
	here.setConfig("app.yaml", "a: 1")
	here.setConfig("app.yaml", "a: 2")
	to.setConfig("app.yaml", "a: 1")
	to.setConfig("old", "1")
	here.write("POST", "instance", "weight=2")
	here.write("PUT", "cluster", `healthChecker={"type":"HTTP","path":"/up","interval":"9s"}`)
	report, text := here.migrate(0, "--to", to.url)
	require.True(t, report.Equal)
	require.Contains(t, text, "Nacos lacks the setting interval")
	require.Equal(t, "a: 2a: 21", to.OK("appconfig", "get", "app.yaml")+to.OK("appconfig", "get", "app.yaml", "-n", "shop")+to.OK("appconfig", "get", "old"))
	require.Contains(t, to.OK("service", "get", "db", "-n", "shop", "-o", "json"), "/up")

	here.Input("a: 3").OK("appconfig", "gray", "set", "app.yaml", "--tag", "blue")
	here.write("PUT", "cluster", `healthChecker={"type":"GRPC"}`)
	require.NoError(t, here.Admin.AddRule(t.Context(), "ops", api.Rule{Resource: "public:*:*", Action: "r"}))
	require.NoError(t, here.Admin.AddUser(t.Context(), "app", "", "", []string{"ops"}, true))
	to.list("/v1/auth/users", `{"username":"app"}`)
	for _, path := range []string{"roles", "permissions"} {
		to.answers.Store(http.MethodPost+" /v1/auth/"+path, "{}")
	}
	_, text = here.migrate(1, "--to", to.url)
	for _, want := range []string{"the gray release", "no checks over gRPC", "notice: user root: it is left out"} {
		require.Contains(t, text, want)
	}
	rule, _ := to.posts.Load("POST /v1/auth/permissions")
	require.Equal(t, "action=r&resource=%3A%2A%3A%2A&role=ops", rule)
}

func TestMigrate_Back_KeepsWhatWasChangedOnlyAtNacos(t *testing.T) {
	t.Parallel()
	other, here := startNacos(t), startSide(t)
	other.setConfig("theirs", "1")
	other.setConfig("ours", "1")
	here.migrate(0, "--from", other.url)
	other.setConfig("theirs", "2")
	here.setConfig("ours", "2")

	_, text := here.migrate(1, "--to", other.url, "--dry-run")
	require.Contains(t, text, "ours in group DEFAULT_GROUP: its different content at the Nacos server would be replaced")
	report, text := here.migrate(1, "--to", other.url)
	require.Equal(t, 1, copied(report))
	require.Contains(t, text, "theirs in group DEFAULT_GROUP: it stays as it is")
	require.Equal(t, "22", other.OK("appconfig", "get", "theirs")+other.OK("appconfig", "get", "ours"))
}
