package migrate_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

func startWith(t *testing.T, edit func(*server.Config)) side {
	t.Helper()
	sh, node := clitest.Start(t, edit)
	return side{sh, node, t}
}

func startObserving(t *testing.T, mode string) side {
	t.Helper()
	return startWith(t, func(c *server.Config) { c.Auth = mode })
}

func TestMigrate_Repeated_KeepsWhatOperatorsHaveSet(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	for _, n := range []string{"2", "3"} { // changes of the source cross
		from.write("POST", "instance", "weight="+n)
		from.write("POST", "instance", "port=2&weight="+n)
		from.write("PUT", "service", "protectThreshold=0."+n)
		from.write("PUT", "cluster", `healthChecker={"type":"NONE"}&metadata={"n":"`+n+`"}`)
		report, _ := to.migrate(0, "--from", from.url)
		require.Equal(t, 4, copied(report))
	}
	to.write("PUT", "instance", "weight=0")
	to.write("DELETE", "instance", "port=2")
	to.write("PUT", "service", "protectThreshold=0")
	to.write("PUT", "cluster", `healthChecker={"type":"NONE"}&metadata={"n":"own"}`)
	to.align(from.url, "weight is 3", "2 in cluster DEFAULT: .*missing", "protectThreshold is 0.3", "own")

	const orders = "serviceName=orders&" + lasting
	from.write("POST", "instance", orders+"&weight=5")
	from.write("POST", "instance", orders+"&port=2&enabled=false")
	report, text := to.migrate(0, "--from", from.url)
	require.Equal(t, 1, copied(report))
	require.Contains(t, text, "its instances have different weights")
	for _, port := range []string{"1", "2"} {
		to.write("POST", "instance", orders+"&port="+port)
	}
	to.write("PUT", "instance", orders+"&weight=0")
	to.write("PUT", "instance", orders+"&port=2&enabled=true")
	report, text = to.migrate(1, "--from", from.url)
	require.Zero(t, copied(report))
	require.Contains(t, text, "stays: weight is 5 at the source, 0 at the target")
	require.Contains(t, text, "stay: enabled is false at the source, true at the target")
	to.OK("instance", "set", "orders", "-n", "shop", "127.0.0.1:1", "--clear")
}

func TestMigrate_PersistentInstanceRemovedAtTheSource_IsAnObstacle(t *testing.T) {
	t.Parallel()
	from, to := startNacos(t), startSide(t)
	removed := []string{"clusterName=east&port=3", "serviceName=emptied", "serviceName=gone&groupName=G", "namespaceId=gone&port=2"}
	for _, query := range append(removed, "port=1") {
		from.write("POST", "instance", query)
	}
	to.write("POST", "instance", "serviceName=own")
	to.migrate(0, "--from", from.url)
	from.write("POST", "instance", "namespaceId=second") // stands for a second source
	to.migrate(0, "--from", from.url, "-n", "second")
	for n, query := range append(removed, "namespaceId=second") {
		from.write("DELETE", "instance", query)
		if n >= 2 {
			from.write("DELETE", "service", query)
		}
	}
	to.align(from.url, "east: it was removed at the source", "emptied", "G@@gone", "db 127.0.0.1:2")

	from.write("POST", "instance", "clusterName=west") // a change of the cluster is no removal
	to.migrate(0, "--from", from.url, "--dry-run")
	to.migrate(0, "--from", from.url)

	to.write("DELETE", "instance", "clusterName=west")
	_, text := to.migrate(1, "--to", from.url)
	require.Regexp(t, "different: .*db .* it was removed in Rollcall", text)
	from.write("DELETE", "instance", "clusterName=west")
	from.write("DELETE", "instance", "serviceName=own") // it was only ever copied back
	to.align(from.url, "own .* it was removed at the source")
}

func TestMigrate_DryRun_ListsWhatTheTargetWouldRefuse(t *testing.T) {
	t.Parallel()
	from := startNacos(t)
	to := startWith(t, func(c *server.Config) {
		c.MetadataLimit, c.Limit = 60, server.Limits{Namespaces: 1, Services: 1, Instances: 2, Batch: 1}
	})
	from.write("POST", "instance", "metadata=k="+strings.Repeat("x", 99))
	from.write("POST", "instance", "namespaceId=other")
	from.write("POST", "instance", "serviceName=orders&"+lasting)
	from.write("POST", "instance", "serviceName=orders&port=2&"+lasting)
	_, text := to.migrate(1, "--from", from.url, "--dry-run")
	for _, want := range []string{
		"db 127.0.0.1:1 .* --metadata-limit 100 ", "orders 127.0.0.1:2 .* --metadata-limit 67 ", "orders: .* --limit-batch 2 ",
		"--limit-services 2 ", "--limit-instances 9 ", "--limit-namespaces 2 ",
	} {
		require.Regexp(t, want, text)
	}
	from.answers.Store("GET /v1/ns/catalog/instances",
		`{"count":1,"list":[{"ip":"127.0.0.1:80","port":1,"clusterName":"DEFAULT","weight":1,"enabled":true,"ephemeral":true}]}`)
	to.Expect("migrate --dry-run --from "+from.url, 1, "no setting admits it")
}

func TestMigrate_Back_WritesNoOverrideThatWouldHideADrain(t *testing.T) {
	t.Parallel()
	to, here := startNacos(t), startSide(t)
	here.OK("namespace", "add", "shop")
	here.write("POST", "instance", lasting)
	here.write("PUT", "instance", lasting+"&weight=5")
	_, text := here.migrate(0, "--to", to.url)
	require.Contains(t, text, "and hide a drain")
	require.NotContains(t, text, "it is written")
}
