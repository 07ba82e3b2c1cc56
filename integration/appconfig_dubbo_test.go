package integration

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// asker makes unary calls.
type asker interface {
	ask(kind string, body, answer any) error
}

// succeed makes a call. A refusal is an error.
func succeed(c asker, kind string, body Fields) error {
	var r struct {
		ResultCode int
		Message    string
	}
	err := c.ask(kind, body, &r)
	if err == nil && r.ResultCode != 200 {
		err = fmt.Errorf("%s: %s", kind, r.Message)
	}
	return err
}

// joinMapping is one round of Dubbo's loop: it reads the applications of an interface, and adds its own
// with compare-and-set if it is missing.
func joinMapping(c asker, iface, app string) error {
	name := Fields{"tenant": "", "group": "mapping", "dataId": iface}
	var old struct{ Content, MD5 string }
	if err := c.ask("ConfigQueryRequest", name, &old); err != nil || slices.Contains(strings.Split(old.Content, ","), app) {
		return err
	}
	return succeed(c, "ConfigPublishRequest", name.With(Fields{"content": strings.TrimPrefix(old.Content+","+app, ","), "casMd5": cmp.Or(old.MD5, "0")}))
}

// lastIndex returns the index of the last entry of the Raft log.
func (c *Cluster) lastIndex(t *testing.T) (index uint64) {
	t.Helper()
	states, err := c.await(t).States()
	require.NoError(t, err)
	for _, s := range states {
		index = max(index, s.LastIndex)
	}
	return index
}

// connectMany returns connections that are distributed over the nodes.
func (c *Cluster) connectMany(t *testing.T, count int) []*Conn {
	t.Helper()
	conns := make([]*Conn, count)
	for k := range conns {
		conns[k] = Connect(t, c.Nodes[k%len(c.Nodes)].GRPCAddr())
	}
	return conns
}

// 200 applications join one mapping at once. No write is refused, and a consumer on each node gets all names.
func TestAppConfig_ApplicationsJoinOneMapping(t *testing.T) {
	long(t)
	const iface = "com.example.Greeter"
	c := StartCluster(t, 3)
	var consumers []*configListener
	for _, conn := range c.connectMany(t, 3) {
		l := &configListener{Conn: conn, name: Fields{"tenant": "", "group": "mapping", "dataId": iface}}
		require.Empty(t, l.listen(t))
		consumers = append(consumers, l)
	}
	providers := c.connectMany(t, 200)
	apps, errs := make([]string, len(providers)), make([]error, len(providers))
	before, began := c.lastIndex(t), time.Now()
	var wg sync.WaitGroup
	for k, conn := range providers {
		apps[k] = fmt.Sprint("app-", k)
		wg.Go(func() { errs[k] = joinMapping(conn, iface, apps[k]) })
	}
	wg.Wait()
	require.NoError(t, errors.Join(errs...))
	for _, l := range consumers {
		l.listen(t) // a differing checksum makes the node catch up with the leader
		l.notified(t)
		require.ElementsMatch(t, apps, strings.Split(l.content, ","))
	}
	t.Logf("the consumers had %d applications after %v and %d log entries", len(apps), time.Since(began).Round(time.Millisecond), c.lastIndex(t)-before)
}

// 2,000 processes of one application start within 10 s. As in Dubbo, each publishes the mappings and
// definitions of 20 interfaces, the latter with its process id, address and start time, and registers.
// The Raft log grows with the configurations, not with the processes.
func TestAppConfig_ManyProcessesOfOneApplication(t *testing.T) {
	long(t)
	const interfaces, during = 20, 10 * time.Second
	processes := 2000
	if os.Getenv("ROLLCALL_TEST_FLEET") != "" { // for a machine that cannot serve 8,000 calls a second
		processes = fleetSize()
	}
	c := StartCluster(t, 3)
	conns, times, errs := make([]*lightConn, processes), make([]time.Duration, processes), make([]error, processes)
	for k := range conns {
		conns[k] = connectLight(t, c.Nodes[k%len(c.Nodes)].GRPCAddr())
	}
	methods := strings.Repeat(`{"name":"greet","returnType":"java.lang.String"},`, 15)
	start := func(k int) error {
		definition := fmt.Sprintf(`{"methods":[%s{}],"parameters":{"pid":"%d","bind.ip":"10.0.%d.%d","timestamp":"%d"}}`,
			methods, k, k/256, k%256, time.Now().UnixMilli())
		for i := range interfaces {
			iface := fmt.Sprint("com.example.Service", i)
			err := succeed(conns[k], "ConfigPublishRequest", Fields{"tenant": "", "group": "dubbo", "dataId": iface + ":::provider:shop", "content": definition})
			if err = errors.Join(err, joinMapping(conns[k], iface, "shop")); err != nil {
				return err
			}
		}
		began := time.Now()
		err := succeed(conns[k], "InstanceRequest", Service{Name: "shop"}.fields().With(Fields{"type": "registerInstance", "instance": Instance("10.0.0.1", 1+k)}))
		times[k] = time.Since(began)
		return err
	}
	before, began := c.lastIndex(t), time.Now()
	var wg sync.WaitGroup
	var failures atomic.Int64
	for k := range conns {
		pause(t, time.Until(began.Add(during*time.Duration(k)/time.Duration(processes))))
		wg.Go(func() {
			for range 3 { // an overloaded machine causes elections
				if errs[k] = start(k); errs[k] == nil {
					return
				}
				failures.Add(1)
			}
		})
	}
	wg.Wait()
	require.NoError(t, cmp.Or(errs...))
	entries := int(c.lastIndex(t) - before)
	slices.Sort(times)
	t.Logf("started in %v with %d log entries and %d retries; registrations took %v (median), %v (p99)",
		time.Since(began).Round(time.Millisecond), entries, failures.Load(), times[processes/2], times[processes*99/100])
	require.LessOrEqual(t, entries, 99)
}
