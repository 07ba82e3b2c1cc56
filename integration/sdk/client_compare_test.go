//go:build !race && unix

package sdk

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	. "rollcall/integration"
	"rollcall/internal/admin"
	"rollcall/naming"
)

// comparedSDK is a client of Rollcall's SDK or of nacos-sdk-go, with its defaults and a disk cache.
type comparedSDK struct {
	register, subscribe, pick func(service string) error
	close                     func()
}

type openSDK func(b *testing.B, n *Node, cacheDir string) comparedSDK

func eachComparedSDK(b *testing.B, run func(b *testing.B, open openSDK)) {
	b.Helper()
	b.Run("rollcall", func(b *testing.B) { run(b, openRollcallSDK) })
	b.Run("nacos-sdk-go", func(b *testing.B) { run(b, openNacosSDK) })
}

func openRollcallSDK(b *testing.B, n *Node, cacheDir string) comparedSDK {
	b.Helper()
	cfg := client.DefaultConfig()
	cfg.Servers, cfg.CacheDir, cfg.LoadCacheAtStart = []string{n.Addr()}, cacheDir, true
	c, err := client.New(b.Context(), cfg)
	require.NoError(b, err)
	limited := func(call func(context.Context, naming.ServiceKey) error) func(string) error {
		return func(service string) error {
			ctx, cancel := context.WithTimeout(b.Context(), cfg.CallTimeout)
			defer cancel()
			return call(ctx, naming.ServiceKey{Name: service})
		}
	}
	return comparedSDK{
		register: limited(func(ctx context.Context, svc naming.ServiceKey) error {
			return c.Register(ctx, svc, naming.NewInstance("127.0.0.1", 8080))
		}),
		subscribe: limited(func(ctx context.Context, svc naming.ServiceKey) error {
			_, err := c.Subscribe(ctx, svc, naming.Filter{}, func(client.Change) {})
			return err
		}),
		pick: limited(func(ctx context.Context, svc naming.ServiceKey) error {
			_, err := c.Select(ctx, svc, "")
			return err
		}),
		close: func() { _ = c.Close() },
	}
}

func openNacosSDK(b *testing.B, n *Node, cacheDir string) comparedSDK {
	b.Helper()
	c, err := clients.NewNamingClient(vo.NacosClientParam{
		ClientConfig:  constant.NewClientConfig(constant.WithCacheDir(cacheDir), constant.WithLogDir(cacheDir), constant.WithLogLevel("error")),
		ServerConfigs: []constant.ServerConfig{*constant.NewServerConfig("127.0.0.1", uint64(n.HTTPPort()))},
	})
	require.NoError(b, err)
	return comparedSDK{
		register: func(service string) error {
			_, err := c.RegisterInstance(vo.RegisterInstanceParam{
				ServiceName: service, Ip: "127.0.0.1", Port: 8080, Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
			})
			return err
		},
		subscribe: func(service string) error {
			return c.Subscribe(&vo.SubscribeParam{ServiceName: service, SubscribeCallback: func([]model.Instance, error) {}})
		},
		pick: func(service string) error {
			_, err := c.SelectOneHealthyInstance(vo.SelectOneHealthInstanceParam{ServiceName: service})
			return err
		},
		close: c.CloseClient,
	}
}

// cacheDir returns a new folder that outlasts the benchmark, because nacos-sdk-go still writes after it was closed.
func cacheDir(b *testing.B) string {
	b.Helper()
	shared, err := ScratchRoot()
	require.NoError(b, err)
	dir, err := os.MkdirTemp(shared, "cache") //nolint:usetesting // see above
	require.NoError(b, err)
	return dir
}

// BenchmarkClientComparisonOutage kills the only node, and starts it empty after 5 s. The length of the
// outage grows by 0.7 s in each round, so that it ends in different phases of the clients' retries.
// Metrics are means; those that end in -ok are 1 if the call always succeeded. registered-again-s counts
// from the start of the node's process.
func BenchmarkClientComparisonOutage(b *testing.B) {
	eachComparedSDK(b, func(b *testing.B, open openSDK) {
		b.Helper()
		sums, outage := make(map[string]float64), 5*time.Second
		count := func(metric string, err error) {
			if sums[metric] += 0; err == nil {
				sums[metric]++
			}
		}
		for b.Loop() {
			n, dir := StartNode(b), cacheDir(b)
			admin, err := admin.New(n.Addr(), "", "")
			require.NoError(b, err)
			listed := func(service string) func() error {
				return func() error {
					found, err := admin.FindInstances(b.Context(), api.InstanceFilter{ServiceName: api.ServiceName{Service: service}})
					if err == nil && len(found.Items) != 1 {
						return errIncomplete
					}
					return err
				}
			}
			// With its data, the node would list saved instances after a stop, and nothing for 5 s after a kill.
			lose := func() {
				n.Kill(b)
				require.NoError(b, os.RemoveAll(n.DataDir()))
			}
			running := open(b, n, dir)
			require.NoError(b, running.register("orders"))
			Eventually(b, Soon, func() error { return running.pick("orders") })
			<-time.After(time.Second) // for the disk cache

			lose()
			<-time.After(outage)
			count("select-in-outage-ok", running.pick("orders"))
			began := time.Now()
			n.Restart(b)
			Eventually(b, time.Minute, listed("orders"))
			sums["registered-again-s"] += time.Since(began).Seconds()
			outage += 700 * time.Millisecond

			lose()
			running.close()
			began = time.Now()
			late := open(b, n, dir)
			count("start-select-from-disk-ok", late.pick("orders"))
			sums["start-to-select-s"] += time.Since(began).Seconds()
			require.Error(b, late.register("late"))
			n.Restart(b)
			Eventually(b, time.Minute, listed("late")) // without another call
			late.close()
			n.Kill(b)
		}
		for metric, sum := range sums {
			b.ReportMetric(sum/float64(b.N), metric)
		}
		b.ReportMetric(0, "ns/op")
	})
}

// BenchmarkClientComparisonMemory subscribes to 1,000 services of one instance. Memory is the live heap and the stacks.
func BenchmarkClientComparisonMemory(b *testing.B) {
	const services = 1000
	n := StartNode(b)
	provider := openRollcallSDK(b, n, cacheDir(b))
	defer provider.close()
	for k := range services + 1 {
		require.NoError(b, provider.register(fmt.Sprint("service-", k)))
	}
	usage := func() (bytes, goroutines float64) {
		<-time.After(2 * time.Second) // for pushes, callbacks and files
		runtime.GC()
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc + m.StackInuse), float64(runtime.NumGoroutine())
	}
	eachComparedSDK(b, func(b *testing.B, open openSDK) {
		b.Helper()
		for b.Loop() {
			_, without := usage()
			c := open(b, n, cacheDir(b))
			require.NoError(b, c.subscribe(fmt.Sprint("service-", services)))
			bytes, goroutines := usage()
			for k := range services {
				require.NoError(b, c.subscribe(fmt.Sprint("service-", k)))
			}
			moreBytes, moreGoroutines := usage()
			c.close()
			b.ReportMetric(goroutines-without, "goroutines/client")
			b.ReportMetric((moreBytes-bytes)/services, "B/subscription")
			b.ReportMetric((moreGoroutines-goroutines)/services, "goroutines/subscription")
		}
		b.ReportMetric(0, "ns/op")
	})
}
