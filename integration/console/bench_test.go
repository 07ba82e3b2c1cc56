package console

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"rollcall/integration"
)

const (
	services, instancesEach, configurations = 3000, 10, 3000
	changesPerSecond, viewers               = 1000, 10
	samples                                 = 5
)

func numbered(n int) integration.Service {
	return integration.Service{Group: "DEFAULT_GROUP", Name: fmt.Sprintf("service-%04d", n)}
}

// largeCluster returns three nodes with 3,000 services, 30,000 instances and 3,000 configurations.
func largeCluster(b *testing.B) []*integration.Node {
	b.Helper()
	nodes := integration.StartCluster(b, 3).Running()
	var group errgroup.Group
	for k := range 3 * len(nodes) {
		n := nodes[k%len(nodes)]
		conn := integration.Connect(b, n.GRPCAddr())
		group.Go(func() error {
			for s := k; s < max(services, configurations); s += 3 * len(nodes) {
				var all []integration.Fields
				for i := range instancesEach {
					all = append(all, integration.Instance(fmt.Sprintf("127.1.%d.%d", s/250, s%250+1), 8000+i))
				}
				conn.Batch(b, numbered(s), all...).OK(b)
				if _, err := n.TryRaw("POST", "/nacos/v1/cs/configs", fmt.Sprintf("dataId=app-%04d.yaml&group=DEFAULT_GROUP&content=a:+1", s), ""); err != nil {
					return err
				}
			}
			return nil
		})
	}
	require.NoError(b, group.Wait())
	return nodes
}

// churn changes instances at a steady rate until the returned function is called, which returns the rate.
func churn(b *testing.B, n *integration.Node) (stop func() float64) {
	b.Helper()
	const clients = 20
	ctx, cancel := context.WithCancel(b.Context())
	var wg sync.WaitGroup
	var done atomic.Int64
	for k := range clients {
		conn := integration.Connect(b, n.GRPCAddr())
		wg.Go(func() {
			tick := time.Tick(clients * time.Second / changesPerSecond)
			for weight := 0; ctx.Err() == nil; weight++ {
				<-tick
				if _, err := conn.TryRegister(numbered(k), integration.Instance("127.2.0.1", 9000, integration.Fields{"weight": 1 + weight%100})); err == nil {
					done.Add(1)
				}
			}
		})
	}
	begun := time.Now()
	return func() float64 {
		cancel()
		wg.Wait()
		return float64(done.Load()) / time.Since(begun).Seconds()
	}
}

// processorTime returns the seconds that a node uses during ten seconds.
func processorTime(b *testing.B, n *integration.Node) float64 {
	b.Helper()
	read := func() float64 {
		found := regexp.MustCompile(`\nprocess_cpu_seconds_total (\S+)`).FindStringSubmatch(n.Do(b, "GET", "/metrics", nil).Body)
		seconds, err := strconv.ParseFloat(found[1], 64)
		require.NoError(b, err)
		return seconds
	}
	before := read()
	<-time.After(10 * time.Second)
	return read() - before
}

func median(measure func(n int) float64) float64 {
	var values []float64
	for n := range samples {
		values = append(values, measure(n))
	}
	slices.Sort(values)
	return values[samples/2]
}

// msUntil returns the time from an action until the page shows a text. It includes the polling of the test.
func (b *tab) msUntil(text string, action func()) float64 {
	begun := time.Now()
	action()
	b.sees(text)
	return float64(time.Since(begun).Microseconds()) / 1000
}

// BenchmarkConsole measures the console of a large cluster. Each figure is the median of five.
func BenchmarkConsole(b *testing.B) {
	nodes := largeCluster(b)
	writer, shown := nodes[0], nodes[2]
	for place, text := range map[string]string{"services": "service-0049", "configurations": "app-0049.yaml"} {
		b.ReportMetric(median(func(int) float64 {
			fresh := newTab(b, "http://"+shown.Addr()+"/console/")
			defer fresh.do(chromedp.Navigate("about:blank"))
			return fresh.msUntil(text, func() { fresh.visit(place) })
		}), "ms-first-"+place)
	}
	page := open(b, shown, "services")
	page.sees("1–50 of 3,000")
	b.ReportMetric(median(func(n int) float64 {
		return page.msUntil(numbered(50*n+99).Name, func() { page.click("Next page") })
	}), "ms-next-page")

	page.visit("service?group=DEFAULT_GROUP&name=service-0000")
	page.sees("127.1.0.1:8009")
	b.ReportMetric(median(func(n int) float64 {
		<-time.After(time.Second)
		return page.msUntil(fmt.Sprint("127.0.0.1:", 7000+n), func() { register(b, writer, numbered(0).Name, 7000+n, nil) })
	}), "ms-new-instance")

	stop := churn(b, writer)
	page.visit("services")
	page.sees("service-0049")
	b.ReportMetric(median(func(int) float64 {
		<-time.After(700 * time.Millisecond)
		begun := time.Now()
		page.press("j")
		require.True(b, eval[bool](page, "new Promise(r => requestAnimationFrame(() => r(document.activeElement.matches('.row-link'))))"))
		return float64(time.Since(begun).Microseconds()) / 1000
	}), "ms-key")

	tabs := []*tab{page}
	for len(tabs) < viewers {
		tabs = append(tabs, newTab(b, page.base))
	}
	b.ReportMetric(median(func(int) float64 {
		for _, t := range tabs {
			t.do(chromedp.Navigate("about:blank"))
		}
		without := processorTime(b, shown)
		for _, t := range tabs {
			t.visit("services")
			t.sees("service-0049")
		}
		with := processorTime(b, shown)
		b.Logf("processor seconds without and with viewers: %.2f, %.2f", without, with)
		return with / without
	}), "cpu-ratio")
	b.ReportMetric(stop(), "changes/s")
	b.ReportMetric(0, "ns/op")
}
