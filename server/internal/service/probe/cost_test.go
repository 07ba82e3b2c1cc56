//go:build unix

package probe

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"rollcall/naming"
)

const (
	targetsVariable = "ROLLCALL_TEST_PROBE_TARGETS" // makes the test binary serve the targets
	costTargets     = 64                            // several ports, so that TIME_WAIT does not use up the source ports
	probesPerTurn   = 16                            // of each target
	costTimeout     = 10 * time.Second
)

// BenchmarkProbe_Cost compares the processor time of a probe with that of a plain loop of the standard
// library. The two take turns, so other load on the machine affects both. The targets run in another
// process, and their time does not count.
func BenchmarkProbe_Cost(b *testing.B) {
	if os.Getenv(targetsVariable) != "" {
		serveTargets(b)
		return
	}
	targets, guard := startTargets(b), Guard{Loopback: true}
	p := New(guard.Permit, 0)
	defer p.Close()
	dialer := net.Dialer{Timeout: costTimeout}
	client := http.Client{Timeout: costTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	for _, c := range []struct {
		kind  string
		plain func(Endpoint) error
	}{
		{naming.CheckTCP, func(e Endpoint) error {
			conn, err := dialer.Dial("tcp", e.Address())
			if err != nil {
				return err
			}
			return conn.Close()
		}},
		{naming.CheckHTTP, func(e Endpoint) error {
			response, err := client.Get("http://" + e.Address()) //nolint:noctx // the plainest loop
			if err != nil {
				return err
			}
			_, err = io.Copy(io.Discard, response.Body)
			return errors.Join(err, response.Body.Close())
		}},
	} {
		b.Run(c.kind, func(b *testing.B) {
			for n := range targets {
				targets[n].Settings = SettingsOf(naming.Checker{Type: c.kind, Timeout: costTimeout})
			}
			var plain, own time.Duration
			for b.Loop() {
				plain += turn(b, targets, c.plain)
				own += turn(b, targets, func(e Endpoint) error {
					if r := p.Probe(e); r.Class != Passed {
						return errors.New(r.Text)
					}
					return nil
				})
			}
			count := float64(b.N * costTargets * probesPerTurn)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(own.Microseconds())/count, "µs/probe")
			b.ReportMetric(float64(plain.Microseconds())/count, "µs/plain")
			b.ReportMetric(float64(own)/float64(plain), "cpu-ratio")
		})
	}
}

// turn probes all targets at the same time, and returns the processor time that this took.
func turn(b *testing.B, targets []Endpoint, probe func(Endpoint) error) time.Duration {
	b.Helper()
	used := func() time.Duration {
		var u syscall.Rusage
		require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	before := used()
	var group errgroup.Group
	for _, e := range targets {
		group.Go(func() (err error) {
			for n := 0; n < probesPerTurn && err == nil; n++ {
				err = probe(e)
			}
			return err
		})
	}
	require.NoError(b, group.Wait())
	return used() - before
}

// startTargets starts a process that runs [serveTargets] until the end of the benchmark.
func startTargets(b *testing.B) (targets []Endpoint) {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), os.Args[0], "-test.run=^$", "-test.bench=^"+b.Name()+"$")
	cmd.Env = append(os.Environ(), targetsVariable+"=1")
	_, err := cmd.StdinPipe()
	require.NoError(b, err)
	output, err := cmd.StdoutPipe()
	require.NoError(b, err)
	require.NoError(b, cmd.Start())
	b.Cleanup(func() { _ = cmd.Wait() }) // the context has ended the process
	for lines := bufio.NewScanner(output); len(targets) < costTargets && lines.Scan(); {
		if address, ok := strings.CutPrefix(lines.Text(), "target "); ok {
			at := netip.MustParseAddrPort(address)
			targets = append(targets, Endpoint{Host: at.Addr().String(), Port: at.Port()})
		}
	}
	require.Len(b, targets, costTargets)
	return targets
}

// serveTargets prints the addresses of HTTP servers, and serves until standard input ends.
func serveTargets(b *testing.B) {
	b.Helper()
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	for range costTargets {
		l, err := new(net.ListenConfig).Listen(b.Context(), "tcp", "127.0.0.1:0")
		require.NoError(b, err)
		go func() { _ = server.Serve(l) }()
		_, _ = fmt.Fprintln(os.Stdout, "target", l.Addr())
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
	require.NoError(b, server.Close())
}
