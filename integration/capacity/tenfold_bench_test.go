//go:build linux && !race

package capacity

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/naming"
)

// The operations of [BenchmarkTenfold], one on each line. Steps are joined by " && ". {n} is a number that differs in each
// run, and {dir} a directory. [filledNode] describes the data.
const (
	tenfoldCommands = `status
		node list
		node compare
		switch list
		namespace list
		namespace add new{n} && namespace remove new{n} --yes
		service list
		service list -A
		service list -A --sort subscribers
		service list --search zone=z1
		service list -A --search 127.1.0.7
		service get large
		service set large --metadata run={n}
		instance list large
		instance list large -o json
		instance list large --healthy
		instance list large --state drained
		instance list http
		instance list stored
		instance list -A
		instance list -A -o json
		instance list -A --healthy
		instance list -A --state disabled
		instance list -A --selector pod=pod-0
		instance get large 127.1.0.7:9
		instance set large 127.1.0.7:9 --metadata run={n}
		instance set large --selector zone=z2 --metadata run={n}
		instance set stored --selector zone=z2 --metadata run={n}
		instance drain large --selector zone=z1 && instance undrain large --selector zone=z1
		instance drain stored --selector zone=z1 && instance undrain stored --selector zone=z1
		instance drain 127.1.0.8 && instance undrain 127.1.0.8
		instance register stored --ip 127.9.0.1 --port 9 --ephemeral=false && instance deregister stored 127.9.0.1:9
		instance deregister http --selector zone=z1 --dry-run
		instance undrain large 127.1.0.7:9 --wait --min-healthy 0s
		instance drain popular 127.2.0.2:9 --dry-run
		render {dir}/large.tmpl {dir}/large.conf --once
		checks -A
		checks checked
		explain large
		explain removed
		explain checked
		explain large 127.1.0.7:9
		explain 127.1.0.7
		events -A
		events removed
		audit
		clients
		subscribers popular
		graph popular
		user list
		role list
		token list
		token add app{n} --role role1
		role allow new{n} r public:g:* && role remove new{n} --yes
		user grant user1 role2 && user revoke user1 role2
		appconfig list -A
		appconfig get c0.yaml
		appconfig search db7.internal
		appconfig history c0.yaml
		appconfig listeners c0.yaml
		appconfig set c0.yaml --keep-content --description run{n}
		appconfig diff {dir}/configs
		appconfig apply {dir}/configs
		appconfig export {dir}/export{n}.zip
		appconfig rotate-key
		proposal list -A
		snapshot save {dir}/{n}.snap && snapshot restore {dir}/{n}.snap --dry-run`

	// Paths are below /rollcall/v1/. A request is a GET unless it names a method, and can end with a body.
	tenfoldConsole = `overview
		problems
		map
		namespaces
		services
		services?sort=failing
		services?q=zone%3Dz1
		search?q=svc1
		search?q=127.1.0.7
		service?service=large
		service/timeline?service=large
		service/configs?service=large
		instances?service=large
		instances?service=large&q=.7:
		instances?address=127.1.0.7
		overrides?service=large
		POST checks/probe?service=checked&address=127.6.0.1:9
		holders?service=popular&address=127.2.0.1:9
		subscribers?service=popular
		graph?service=popular&depth=3
		explain?service=removed&removed=true
		events
		events?service=removed
		audit
		clients
		clients/agents
		configs
		configs?q=c7&listeners=true
		configs/values?field=group
		configs/compare?with=ns0
		config?dataId=c0.yaml
		config/history?dataId=c0.yaml
		ai/servers
		ai/server?name=server7
		POST appconfig/merge {"type":"yaml","base":"a:\n","mine":"a:\nb:\n","theirs":"c:\na:\n"}
		POST configs/search {"text":"db7.internal"}
		PATCH config?dataId=new.yaml {"content":"run:{n}"}`

	// These are made by a user who may read only some groups.
	tenfoldLimited = `problems
		map
		namespaces
		services?namespace=*
		search?q=svc1
		events
		ai/servers
		configs?namespace=*`

	// Paths are below /nacos/.
	tenfoldNacos = `prometheus
		actuator/prometheus
		v1/ns/instance/list?serviceName=large
		v1/ns/instance?serviceName=large&ip=127.1.0.7&port=9
		POST v1/ns/instance?serviceName=large&ip=127.9.0.1&port=9 && DELETE v1/ns/instance?serviceName=large&ip=127.9.0.1&port=9
		POST v1/ns/instance?serviceName=stored&ip=127.5.0.1&port=9&ephemeral=false&weight={n}
		PUT v1/ns/instance?serviceName=large&ip=127.1.0.7&port=9&weight={n}
		PUT v1/ns/instance/beat?serviceName=http&ip=127.3.0.1&port=9
		v1/ns/service/list?pageNo=1&pageSize=100000
		v1/ns/service/subscribers?serviceName=popular
		v1/ns/catalog/services?pageNo=1&pageSize=10&withInstances=false
		v1/ns/catalog/instances?serviceName=large&clusterName=DEFAULT&pageNo=1&pageSize=10
		v1/ns/operator/metrics?onlyStatus=false
		v1/console/namespaces
		v1/auth/users?search=blur&pageNo=1&pageSize=10
		v1/auth/roles?search=blur&pageNo=1&pageSize=10
		v1/auth/permissions?search=blur&pageNo=1&pageSize=10
		v1/cs/configs?dataId=c0.yaml&group=DEFAULT_GROUP
		v1/cs/configs?search=blur&dataId=*7*&group=&pageNo=1&pageSize=10
		v1/cs/configs?exportV2=true
		v1/cs/history?search=accurate&dataId=c0.yaml&group=DEFAULT_GROUP
		POST v1/cs/configs?dataId=new&group=g&content={n}
		v2/ns/instance/list?serviceName=large
		v2/ns/client/list
		v3/admin/ns/client/service/publisher/list?serviceName=large
		v2/cs/history/configs?namespaceId=public
		v3/client/ns/instance/list?serviceName=large
		v3/admin/ns/instance/list?serviceName=large
		v3/admin/ai/mcp/list?pageNo=1&pageSize=10
		v3/admin/ai/mcp?mcpName=server7
		v3/admin/ns/service/list?pageNo=1&pageSize=10
		v3/console/ns/instance/list?serviceName=large&pageNo=1&pageSize=10
		v3/console/cs/config/list?dataId=&groupName=&pageNo=1&pageSize=10`
)

// operation is one row of [BenchmarkTenfold].
type operation struct {
	name string
	run  func(b *testing.B, n *filledNode)
}

// BenchmarkTenfold measures the CPU time of each operation at a node with the usual data, and at one with ten times as much.
// Run it with -benchtime 1x. docs/contribute/benchmarking.md has the method.
func BenchmarkTenfold(b *testing.B) {
	usual, tenfold := startFilledNode(b, 1), startFilledNode(b, 10)
	for _, o := range operations() {
		b.Run(o.name, func(b *testing.B) {
			small, large := o.cost(b, usual), o.cost(b, tenfold)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(small.Seconds()*1000, "ms-1x")
			b.ReportMetric(large.Seconds()*1000, "ms-10x")
			b.ReportMetric(float64(large)/float64(small), "growth")
		})
	}
}

//nolint:thelper // the functions are the operations themselves
func operations() []operation {
	return slices.Concat(
		scripted("cli", tenfoldCommands, runCommand),
		scripted("console", tenfoldConsole, func(b *testing.B, n *filledNode, step string) { runRequest(b, n, "/rollcall/v1/", step) }),
		scripted("limited", tenfoldLimited, func(b *testing.B, n *filledNode, step string) {
			runRequest(b, n, "/rollcall/v1/", step, WithHeader("Authorization", "Bearer "+n.limited))
		}),
		scripted("nacos", tenfoldNacos, func(b *testing.B, n *filledNode, step string) { runRequest(b, n, "/nacos/", step) }),
		clientOperations(),
	)
}

// cost returns the median CPU time of some runs. Unlike the mean, it leaves out the node's periodic work.
func (o operation) cost(b *testing.B, n *filledNode) time.Duration {
	b.Helper()
	pid, err := n.PID()
	require.NoError(b, err)
	used := func() time.Duration {
		var node unix.Timespec
		var commands, sdk unix.Rusage
		clock := int32(^pid<<3 | 2) //nolint:gosec // as clock_getcpuclockid(3) makes it; /proc counts only in steps of 10 ms
		require.NoError(b, cmp.Or(unix.ClockGettime(clock, &node), unix.Getrusage(unix.RUSAGE_CHILDREN, &commands)))
		if strings.HasPrefix(o.name, "sdk/") {
			require.NoError(b, unix.Getrusage(unix.RUSAGE_SELF, &sdk))
		}
		return time.Duration(node.Nano() + commands.Utime.Nano() + commands.Stime.Nano() + sdk.Utime.Nano() + sdk.Stime.Nano())
	}
	var runs []time.Duration
	for total := time.Duration(0); len(runs) < 3 && total < 3*time.Second || len(runs) < 15 && total < 300*time.Millisecond; {
		before := used()
		o.run(b, n)
		cost := used() - before
		runs, total = append(runs, cost), total+cost
	}
	slices.Sort(runs)
	return runs[(len(runs)-1)/2]
}

// scripted returns an operation for each line, which is named after its first step.
func scripted(group, lines string, run func(b *testing.B, n *filledNode, step string)) (all []operation) {
	for line := range strings.Lines(lines) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), " && ")
		all = append(all, operation{group + "/" + strings.ReplaceAll(name, "/", "."), func(b *testing.B, n *filledNode) {
			b.Helper()
			for step := range strings.SplitSeq(strings.NewReplacer("{n}", strconv.Itoa(n.next()), "{dir}", n.dir).Replace(line), " && ") {
				run(b, n, step)
			}
		}})
	}
	return all
}

// skipUnknown skips an operation that an older binary lacks. It prints the reason, which Skip does only with -v.
func skipUnknown(b *testing.B, answer string) {
	b.Helper()
	_, _ = fmt.Fprintf(os.Stdout, "%s skipped: %.200q\n", b.Name(), answer)
	b.SkipNow()
}

func runCommand(b *testing.B, n *filledNode, step string) {
	b.Helper()
	stdout, stderr, code := n.Tool(b, strings.Fields(step)...)
	if code == 2 {
		skipUnknown(b, stderr)
	}
	foundProblems := step == "status\n" && stdout != ""
	require.True(b, code == 0 || foundProblems, "exit code %d: %.500s %.500s", code, stderr, stdout)
}

func runRequest(b *testing.B, n *filledNode, prefix, step string, options ...HTTPOption) {
	b.Helper()
	parts := strings.Fields(step)
	if len(parts) == 1 {
		parts = []string{http.MethodGet, parts[0]}
	}
	if len(parts) > 2 {
		options = append(options, WithHeader("Content-Type", "application/json"))
	}
	path, query, _ := strings.Cut(parts[1], "?")
	r := n.Raw(b, parts[0], prefix+path, query, strings.Join(parts[2:], " "), options...)
	unknown := []int{http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusGone}
	if slices.Contains(unknown, r.Status) || strings.Contains(r.Body, `"reason":"unexpected"`) {
		skipUnknown(b, r.Body)
	}
	require.Equal(b, http.StatusOK, r.Status, "%.500s", r.Body)
}

// clientOperations returns those of gRPC, DNS and the Go SDK, and those that need a loop.
//
//nolint:thelper // the functions are the operations themselves
func clientOperations() []operation {
	call := func(kind string, body Fields) func(*testing.B, *filledNode) {
		return func(b *testing.B, n *filledNode) { b.Helper(); require.NoError(b, Succeed(n.conns[2], kind, body)) }
	}
	resolve := func(name string, kind uint16) func(*testing.B, *filledNode) {
		return func(b *testing.B, n *filledNode) {
			b.Helper()
			answer, _, err := (&dns.Client{Net: "tcp", Timeout: DNSWait}).Exchange(new(dns.Msg).SetQuestion(name, kind),
				DNSAddr(b, n.Node))
			require.NoError(b, err)
			require.NotEmpty(b, answer.Answer)
		}
	}
	// Each run has a new client, whose caches are empty.
	sdk := func(use func(*testing.B, *client.Client) error) func(*testing.B, *filledNode) {
		return func(b *testing.B, n *filledNode) {
			b.Helper()
			c, err := client.New(b.Context(), n.sdk)
			require.NoError(b, err)
			require.NoError(b, cmp.Or(use(b, c), c.Close()))
		}
	}
	large := Service{Name: "large"}.Fields()
	key := naming.ServiceKey{Name: "large"}
	return []operation{
		{"grpc/query", call("ServiceQueryRequest", large)},
		{"grpc/services", call("ServiceListRequest", large.With(Fields{"pageNo": 1, "pageSize": 100_000}))},
		{"grpc/read configuration", call("ConfigQueryRequest", Fields{"dataId": "c0.yaml", "group": "DEFAULT_GROUP"})},
		{"grpc/publish", func(b *testing.B, n *filledNode) {
			call("ConfigPublishRequest", Fields{"dataId": "new", "group": "g", "content": strconv.Itoa(n.next())})(b, n)
		}},
		{"grpc/register and push", func(b *testing.B, n *filledNode) {
			c := Connect(b, n.GRPCAddr(), WithLogin(n.token))
			defer c.Close()
			before := len(c.Subscribe(b, Service{Name: "large"}, "").Hosts)
			c.Register(b, Service{Name: "large"}, Instance("127.9.0.2", 9)).OK(b)
			c.PushUntil(b, time.Minute, func(s ServiceInfo) bool { return len(s.Hosts) > before })
			c.Deregister(b, Service{Name: "large"}, Instance("127.9.0.2", 9)).OK(b)
		}},
		{"grpc/replace all instances", func(b *testing.B, n *filledNode) {
			name := fmt.Sprint("replaced", n.next())
			n.churn(b, name, 20, usualLarge)
			// Frees the departures: beyond their limit the next run would record none. It fails without an outage.
			_ = n.send(http.MethodPost, "/rollcall/v1/service/dismiss", Params{"service": name})
		}},
		{"editor/servers", func(b *testing.B, n *filledNode) { runRequest(b, n, "/v0.1/", "servers") }},
		{"dns/A", resolve("large.svc.rollcall.", dns.TypeA)},
		{"dns/SRV", resolve("large.svc.rollcall.", dns.TypeSRV)},
		{"sdk/select", sdk(func(b *testing.B, c *client.Client) error { _, err := c.Select(b.Context(), key, ""); return err })},
		{"sdk/services", sdk(func(b *testing.B, c *client.Client) error {
			_, _, err := c.Services(b.Context(), "", 1, 100_000)
			return err
		})},
		{"sdk/register", sdk(func(b *testing.B, c *client.Client) error {
			return c.Register(b.Context(), key, naming.NewInstance("127.9.0.3", 9))
		})},
		{"sdk/read configuration", sdk(func(b *testing.B, c *client.Client) error {
			_, err := c.GetConfig(b.Context(), client.ConfigKey{DataID: "c0.yaml"})
			return err
		})},
		{"cli/appconfig apply of a tenth", func(b *testing.B, n *filledNode) {
			n.writeConfigs(b, 10, n.next())
			n.RequireTool(b, "appconfig", "apply", n.dir+"/configs")
		}},
		{"node/idle second", func(*testing.B, *filledNode) { <-time.After(time.Second) }},
	}
}
