package appconfig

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

	. "rollcall/integration"
)

// joinMapping is one round of Dubbo's loop: it reads the applications of an interface, and adds its own
// with compare-and-set if it is missing.
func joinMapping(c Asker, iface, app string) error {
	name := Fields{"tenant": "", "group": "mapping", "dataId": iface}
	var old struct{ Content, MD5 string }
	if err := c.Ask("ConfigQueryRequest", name, &old); err != nil ||
		slices.Contains(strings.Split(old.Content, ","), app) {
		return err
	}
	return Succeed(c, "ConfigPublishRequest",
		name.With(Fields{"content": strings.TrimPrefix(old.Content+","+app, ","), "casMd5": cmp.Or(old.MD5, "0")}))
}

// lastIndex returns the index of the last entry of the Raft log.
func lastIndex(t *testing.T, c *Cluster) (index uint64) {
	t.Helper()
	states, err := c.AwaitLeader(t).States()
	require.NoError(t, err)
	for _, s := range states {
		index = max(index, s.LastIndex)
	}
	return index
}

// connectMany returns connections that are distributed over the nodes.
func connectMany(t *testing.T, c *Cluster, count int) []*Conn {
	t.Helper()
	conns := make([]*Conn, count)
	for k := range conns {
		conns[k] = Connect(t, c.Nodes[k%len(c.Nodes)].GRPCAddr())
	}
	return conns
}

// 200 applications join one mapping at once. No write is refused, and a consumer on each node gets all names.
func TestAppConfig_ApplicationsJoinOneMapping(t *testing.T) {
	Long(t)
	Alone(t)
	const iface = "com.example.Greeter"
	c := StartCluster(t, 3)
	var consumers []*configListener
	for _, conn := range connectMany(t, c, 3) {
		l := &configListener{Conn: conn, name: Fields{"tenant": "", "group": "mapping", "dataId": iface}}
		require.Empty(t, l.listen(t))
		consumers = append(consumers, l)
	}
	providers := connectMany(t, c, 200)
	apps, errs := make([]string, len(providers)), make([]error, len(providers))
	before := lastIndex(t, c)
	began := time.Now()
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
	t.Logf("the consumers had %d applications after %v and %d log entries", len(apps),
		time.Since(began).Round(time.Millisecond), lastIndex(t, c)-before)
}

// 2,000 processes of one application start within 10 s. As in Dubbo, each publishes the mappings and
// definitions of 20 interfaces, the latter with its process id, address and start time, and registers.
// The Raft log grows with the configurations, not with the processes.
func TestAppConfig_ManyProcessesOfOneApplication(t *testing.T) {
	Long(t)
	Alone(t)
	const interfaces, during = 20, 10 * time.Second
	processes := 2000
	if os.Getenv("ROLLCALL_TEST_FLEET") != "" { // for a machine that cannot serve 8,000 calls a second
		processes = FleetSize()
	}
	c := StartCluster(t, 3)
	conns := make([]*LightConn, processes)
	times := make([]time.Duration, processes)
	errs := make([]error, processes)
	for k := range conns {
		conns[k] = ConnectLight(t, c.Nodes[k%len(c.Nodes)].GRPCAddr())
	}
	methods := strings.Repeat(`{"name":"greet","returnType":"java.lang.String"},`, 15)
	start := func(k int) error {
		definition := fmt.Sprintf(`{"methods":[%s{}],"parameters":{"pid":"%d","bind.ip":"10.0.%d.%d","timestamp":"%d"}}`,
			methods, k, k/256, k%256, time.Now().UnixMilli())
		for i := range interfaces {
			iface := fmt.Sprint("com.example.Service", i)
			err := Succeed(conns[k], "ConfigPublishRequest",
				Fields{"tenant": "", "group": "dubbo", "dataId": iface + ":::provider:shop", "content": definition})
			if err = errors.Join(err, joinMapping(conns[k], iface, "shop")); err != nil {
				return err
			}
		}
		began := time.Now()
		err := Succeed(conns[k], "InstanceRequest",
			Service{Name: "shop"}.Fields().With(Fields{"type": "registerInstance", "instance": Instance("10.0.0.1", 1+k)}))
		times[k] = time.Since(began)
		return err
	}
	before := lastIndex(t, c)
	began := time.Now()
	var wg sync.WaitGroup
	var failures atomic.Int64
	for k := range conns {
		Pause(t, time.Until(began.Add(during*time.Duration(k)/time.Duration(processes))))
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
	entries := int(lastIndex(t, c) - before)
	slices.Sort(times)
	t.Logf("started in %v with %d log entries and %d retries; registrations took %v (median), %v (p99)",
		time.Since(began).Round(time.Millisecond), entries, failures.Load(), times[processes/2], times[processes*99/100])
	require.LessOrEqual(t, entries, 99)
}
