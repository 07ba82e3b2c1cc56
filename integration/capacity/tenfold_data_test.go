//go:build linux && !race

package capacity

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"rollcall/client"
	. "rollcall/integration"
	"rollcall/internal/workload"
)

// The usual size. A [filledNode] has a multiple of each.
const (
	usualNamespaces    = 5
	usualConnections   = 50
	usualInstances     = 15_000 // over gRPC, in services of uneven size
	usualLarge         = 2000   // over gRPC, in the service "large"
	usualHTTP          = 1900   // half of them in the service "http"
	usualPersistent    = 1000   // in the service "stored", without checks
	usualChecked       = 100    // persistent and failing, in the service "checked"
	usualRemoved       = 1000   // from the service "removed"
	usualSubscriptions = 2000
	usualUsers         = 100 // each with a role of its own
	usualConfigs       = 1000
	usualServers       = 200 // of MCP
)

// filledNode is a node with seeded data of every kind, and its clients.
type filledNode struct {
	*Node
	scale   int
	dir     string // has the directory "configs", which equals the configurations of the node
	token   string // of an application that may write everything
	limited string // of one that may read a group in each namespace
	conns   []*Conn
	sdk     client.Config
	serial  int // see [filledNode.next]
}

func startFilledNode(b *testing.B, scale int, options ...Option) *filledNode {
	b.Helper()
	n := &filledNode{Node: StartNode(b, append(options, WithDNS())...), scale: scale, dir: b.TempDir()}
	n.token, n.sdk = n.AddApplication(b, "shop", "writer"), client.DefaultConfig()
	n.sdk.Servers, n.sdk.Token, n.sdk.CallTimeout, n.sdk.Logger = []string{n.Addr()}, n.token, time.Minute, slog.New(slog.DiscardHandler)
	n.fillAccounts(b)
	n.fillConfigs(b)
	n.fillInstances(b)
	n.fillServers(b)
	return n
}

// next returns a number that no earlier run of an operation has had.
func (n *filledNode) next() int {
	n.serial++
	return n.serial
}

// send makes a request that must succeed, and can be called from any goroutine.
func (n *filledNode) send(method, path string, p Params) error {
	r, err := n.TryRaw(method, path, p.Encode(), "")
	if err == nil && r.Status/100 != 2 {
		return fmt.Errorf("%s %s: %d %s", method, path, r.Status, r.Body)
	}
	return err
}

// each calls do for each number below the usual count times the scale, with several calls in flight.
func (n *filledNode) each(b *testing.B, usual int, do func(k int) error) {
	b.Helper()
	var calls errgroup.Group
	calls.SetLimit(16)
	for k := range usual * n.scale {
		calls.Go(func() error { return do(k) })
	}
	require.NoError(b, calls.Wait())
}

func (n *filledNode) fillAccounts(b *testing.B) {
	b.Helper()
	for k := range usualNamespaces * n.scale {
		n.RequireTool(b, "namespace", "add", fmt.Sprint("ns", k))
		require.NoError(b, n.send(http.MethodPut, "/rollcall/v1/roles/limited", Params{"resource": fmt.Sprintf("ns%d:g1:*", k), "action": "r"}))
	}
	n.RequireTool(b, "role", "allow", "limited", "r", "public:DEFAULT_GROUP:*")
	n.limited = n.AddApplication(b, "limited", "limited")
	for k := range usualUsers * n.scale {
		role := fmt.Sprint("role", k)
		require.NoError(b, n.send(http.MethodPut, "/rollcall/v1/roles/"+role, Params{"resource": fmt.Sprintf("public:g%d:*", k), "action": "rw"}))
		n.AddUserWith(b, fmt.Sprint("user", k), "", []string{role})
	}
}

// fillConfigs publishes the configurations, and an earlier version of every tenth.
func (n *filledNode) fillConfigs(b *testing.B) {
	b.Helper()
	dir := filepath.Join(n.dir, "configs")
	require.NoError(b, os.MkdirAll(filepath.Join(dir, "DEFAULT_GROUP"), 0o700))
	for _, step := range []int{10, 1} {
		n.writeConfigs(b, step, step)
		n.RequireTool(b, "appconfig", "apply", dir)
	}
}

// fillServers creates the MCP servers, and a template for render.
func (n *filledNode) fillServers(b *testing.B) {
	b.Helper()
	template := `{{range instances "large"}}server {{.Address}} weight={{.Weight}};{{end}}`
	require.NoError(b, os.WriteFile(filepath.Join(n.dir, "large.tmpl"), []byte(template), 0o600))
	const path = "/nacos/v3/admin/ai/mcp"
	if n.send(http.MethodGet, path+"/list", nil) != nil { // a release without them
		return
	}
	n.each(b, usualServers, func(k int) error {
		return n.send(http.MethodPost, path, Params{
			"serverSpecification":   fmt.Sprintf(`{"name":"server%d","version":"1","protocol":"mcp-streamable"}`, k),
			"toolSpecification":     `{"tools":[{"name":"forecast","inputSchema":{"type":"object"}}]}`,
			"endpointSpecification": `{"type":"REF","data":{"groupName":"DEFAULT_GROUP","serviceName":"svc0"}}`,
		})
	})
}

// writeConfigs writes a version of the files whose number is a multiple of step.
func (n *filledNode) writeConfigs(b *testing.B, step, version int) {
	b.Helper()
	for k := 0; k < usualConfigs*n.scale; k += step {
		text := fmt.Sprintf("version: %d\nhost: db%d.internal\n", version, k)
		for line := range k % 40 {
			text += fmt.Sprintf("setting%d: %d\n", line, k*line)
		}
		require.NoError(b, os.WriteFile(filepath.Join(n.dir, "configs", "DEFAULT_GROUP", fmt.Sprintf("c%d.yaml", k)), []byte(text), 0o600))
	}
}

// loopback returns an address that a node can probe without reaching another machine.
func loopback(block, k int) string {
	return fmt.Sprintf("127.%d.%d.%d", block+k/62500, k/250%250, k%250+1)
}

// variedMetadata returns that of a Dubbo provider, with the labels of its pod.
func variedMetadata(k int) (metadata Fields) {
	_ = json.Unmarshal([]byte(workload.Dubbo("shop", k)), &metadata) // it is an object
	return metadata.With(Fields{
		"zone": fmt.Sprint("z", k%10), "version": fmt.Sprint("1.", k%3), "pod": fmt.Sprintf("pod-%x", k*7919),
	})
}

// batch returns the instances with the numbers from first on.
func batch(block, first, count int) (list []Fields) {
	for k := first; k < first+count; k++ {
		list = append(list, Instance(loopback(block, k), 9, Fields{"metadata": variedMetadata(k)}))
	}
	return list
}

func (n *filledNode) fillInstances(b *testing.B) {
	b.Helper()
	random := rand.New(rand.NewPCG(1, 1)) //nolint:gosec // the data must be the same in each run
	const share = usualLarge / usualConnections
	for k := range usualConnections * n.scale {
		c := Connect(b, n.GRPCAddr(), WithLogin(n.token), WithClientIP(loopback(1, k*share)), WithHandler(func(Message) {}))
		c.Batch(b, Service{Name: "large"}, batch(1, k*share, share)...).OK(b)
		n.conns = append(n.conns, c)
	}
	anyConn := func() *Conn { return n.conns[random.IntN(len(n.conns))] }
	var services []Service
	for k := 0; k < usualInstances*n.scale; {
		s, size := Service{Name: fmt.Sprint("svc", len(services))}, 1+int(random.ExpFloat64()*random.ExpFloat64()*15)
		if len(services)%2 == 1 {
			s.Namespace, s.Group = fmt.Sprint("ns", random.IntN(usualNamespaces*n.scale)), fmt.Sprint("g", random.IntN(3))
		}
		anyConn().Batch(b, s, batch(10, k, size)...).OK(b)
		services, k = append(services, s), k+size
	}
	for range usualSubscriptions * n.scale {
		s := services[random.IntN(len(services))]
		require.NoError(b, Succeed(anyConn(), "SubscribeServiceRequest", s.Fields().With(Fields{"subscribe": true})))
	}
	for k, c := range n.conns {
		c.Batch(b, Service{Name: "popular"}, batch(2, k, 1)...).OK(b)
	}
	for k, c := range n.conns {
		require.NoError(b, Succeed(c, "SubscribeServiceRequest",
			Service{Name: "popular"}.Fields().With(Fields{"subscribe": true})))
		listened := []Fields{{"dataId": "c0.yaml", "group": "DEFAULT_GROUP"}, {"dataId": fmt.Sprintf("c%d.yaml", k+1), "group": "DEFAULT_GROUP"}}
		require.NoError(b, Succeed(c, "ConfigBatchListenRequest", Fields{"listen": true, "configListenContexts": listened}))
	}

	register := func(s Service, block, k int, ephemeral bool) error {
		metadata, _ := ToJSON(variedMetadata(k).With(Fields{
			"preserved.heart.beat.timeout": "7200000", "preserved.ip.delete.timeout": "7200000",
		}))
		return n.send(http.MethodPost, V1Instance,
			s.At(loopback(block, k), 9).With(Params{"metadata": string(metadata), "ephemeral": strconv.FormatBool(ephemeral)}))
	}
	n.each(b, usualChecked, func(k int) error { return register(Service{Name: "checked"}, 6, k, false) })
	n.each(b, usualHTTP/2, func(k int) error { return register(Service{Name: "http"}, 3, k, true) })
	n.each(b, usualHTTP/2, func(k int) error { return register(services[k%len(services)], 4, k, true) })
	require.NoError(b, register(Service{Name: "stored"}, 5, 0, false))
	n.RequireTool(b, "checks", "set", "stored", "--type", "none")
	n.each(b, usualPersistent, func(k int) error { return register(Service{Name: "stored"}, 5, k, false) })
	n.RequireTool(b, strings.Fields("instance drain large --selector zone=z9 --wait=0 --for 2h")...)
	n.RequireTool(b, strings.Fields("instance set stored --selector zone=z9 --weight 5")...)
	n.conns[0].Batch(b, Service{Name: "removed"}, batch(7, 0, 1)...).OK(b)
	n.churn(b, "removed", 8, usualRemoved)
	Eventually(b, time.Minute, func() error {
		if out := n.RequireTool(b, strings.Fields("instance list checked --state healthy -o name")...); out != "" {
			return errors.New("the checks have not failed yet")
		}
		return nil
	})
	n.RequireTool(b, strings.Fields("checks set checked --interval 10m")...) // probes would count toward every operation
}

// churn registers and deregisters instances in a service, and waits until its history has them.
func (n *filledNode) churn(b *testing.B, service string, block, usual int) {
	b.Helper()
	for first := 0; first < usual*n.scale; first += 100 {
		n.conns[1].Batch(b, Service{Name: service}, batch(block, first, 100)...).OK(b)
		n.conns[1].Batch(b, Service{Name: service}, []Fields{}...).OK(b)
	}
	require.NoError(b, n.send(http.MethodGet, "/rollcall/v1/service/timeline", Params{"service": service}))
}
