package drain

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/client"
	. "rollcall/integration"
	"rollcall/naming"
)

// drainTraffic counts the calls that the backends of a service receive; see clients/README.md.
type drainTraffic struct {
	mu     sync.Mutex
	calls  map[string]int // by caller
	stale  int            // calls that chose a backend after its drain was complete
	late   int            // calls that chose it earlier and arrived afterwards
	latest time.Duration  // of those
}

func (d *drainTraffic) counts() map[string]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.calls)
}

// drainBackend is an instance that answers calls.
type drainBackend struct {
	traffic  *drainTraffic
	instance naming.Instance
	stop     func()    // closes the port and all connections
	drained  time.Time // guarded by traffic.mu
}

// backend starts an instance, and registers it with a client.
func (d *drainTraffic) backend(t *testing.T, provider *client.Client, service string) *drainBackend {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	context.AfterFunc(ctx, func() { _ = l.Close() })
	b := &drainBackend{traffic: d, instance: naming.NewInstance("127.0.0.1", l.Addr().(*net.TCPAddr).Port), stop: cancel}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			go b.serve(conn)
		}
	}()
	require.NoError(t, provider.Register(t.Context(), naming.ServiceKey{Name: service}, b.instance))
	return b
}

func (b *drainBackend) serve(conn net.Conn) {
	for d, lines := b.traffic, bufio.NewScanner(conn); lines.Scan(); {
		var caller string
		var beganMs int64
		if _, err := fmt.Sscan(lines.Text(), &caller, &beganMs); err != nil {
			continue
		}
		d.mu.Lock()
		switch d.calls[caller]++; {
		case b.drained.IsZero():
		case beganMs > b.drained.UnixMilli():
			d.stale++
		default:
			d.late, d.latest = d.late+1, max(d.latest, time.Since(b.drained))
		}
		d.mu.Unlock()
		_, _ = conn.Write([]byte{'.'}) // the caller reports a failure
	}
}

// drain drains the backend through a node, as a preStop hook does, and requires a complete answer.
func (b *drainBackend) drain(t *testing.T, n *Node) (result api.DrainResult) {
	t.Helper()
	// The callers use their SDKs without a cache.
	query := Params{"address": b.instance.Key().Address(), "wait": "25s", "settle": "1s"}
	answer := n.Query(t, "POST", instancesDrain, query)
	b.traffic.mu.Lock()
	b.drained = time.Now()
	b.traffic.mu.Unlock()
	answer.JSON(t, &result)
	require.True(t, result.Complete, answer.Body)
	return result
}

// callAtRate calls the instances that choose returns. stop returns the errors of the calls.
func callAtRate(t *testing.T, name string, rate int, choose func() (string, error)) (stop func() []error) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	conns := make(map[string]net.Conn)
	call := func() error {
		began := time.Now().UnixMilli()
		address, err := choose()
		if err == nil && conns[address] == nil {
			conns[address], err = new(net.Dialer).DialContext(t.Context(), "tcp", address)
		}
		if err == nil {
			_, err = fmt.Fprintln(conns[address], name, began)
		}
		if err == nil {
			_, err = io.ReadFull(conns[address], make([]byte, 1))
		}
		return err
	}
	var failed []error
	var wg sync.WaitGroup
	wg.Go(func() {
		for due := time.Now(); ctx.Err() == nil; due = due.Add(time.Second / time.Duration(rate)) {
			Pause(t, time.Until(due))
			if err := call(); err != nil {
				failed = append(failed, err)
			}
		}
		for _, conn := range conns {
			if conn != nil {
				_ = conn.Close()
			}
		}
	})
	stop = func() []error {
		cancel()
		wg.Wait()
		return failed
	}
	t.Cleanup(func() { stop() })
	return stop
}

// callWithOwnSDK is callAtRate for Rollcall's SDK.
func callWithOwnSDK(t *testing.T, n *Node, service string, rate int) (stop func() []error) {
	t.Helper()
	picker, err := DialClient(t, client.ModeGRPC, "", n).Picker(t.Context(), naming.ServiceKey{Name: service}, "")
	require.NoError(t, err)
	return callAtRate(t, "rollcall", rate, func() (string, error) {
		i, err := picker.Pick()
		if err != nil {
			return "", err
		}
		return i.Key().Address(), nil
	})
}
