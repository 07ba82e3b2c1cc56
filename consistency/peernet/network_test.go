package peernet

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"
)

const (
	here, there = "server-1", "server-2"
	ours, other = "cluster-1", "cluster-2"
)

// member returns the network of a node.
func member(name, server, cluster string) *Network {
	n := New(name, problem.NewReporter(nil))
	n.Identify(server, cluster, nil)
	return n
}

// exchange sends a text from one node to another and returns what the receiver read. server
// is the one that the dialer means.
func exchange(t *testing.T, from, to *Network, server string) (got string, dialErr, readErr error) {
	t.Helper()
	l, err := to.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()
	done := make(chan struct{})
	go func() {
		defer close(done)
		c, err := l.Accept()
		if err != nil {
			readErr = err
			return
		}
		b, err := io.ReadAll(c)
		got, readErr = string(b), errors.Join(err, c.Close())
	}()
	c, dialErr := from.Dial(t.Context(), l.Addr().String(), server)
	if dialErr == nil {
		_, err = io.WriteString(c, "hello")
		require.NoError(t, err)
		require.NoError(t, c.Close())
	}
	<-done
	return got, dialErr, readErr
}

func TestNetwork_ConnectsNodesOfOneCluster(t *testing.T) {
	for _, c := range []struct {
		name     string
		from, to *Network
		server   string
		says     string // why the connection is refused; empty: it is not
	}{
		{"one cluster", member("a", there, ours), member("a", here, ours), "", ""},
		{"this server", member("a", there, ours), member("a", here, ours), here, ""},
		{"both without a cluster", member("a", there, ""), member("a", here, ""), here, ""},
		{"another server", member("a", there, ours), member("a", here, ours), "server-3", "server-3"},
		{"another cluster", member("a", there, other), member("a", here, ours), "", "belongs to the cluster cluster-1, this one to cluster-2"},
		{"another cluster and this server", member("a", there, other), member("a", here, ours), here, "belongs to the cluster cluster-1"},
		{"another name", member("b", there, ours), member("a", here, ours), "", `with the name "a", this one to "b"`},
		{"another name, no cluster", member("b", there, ours), member("a", here, ""), here, `with the name "a", this one to "b"`},
		{"only the dialer has a cluster", member("a", there, ours), member("a", here, ""), "", "belongs to the cluster (none yet)"},
		{"only the other node has a cluster", member("a", there, ""), member("a", here, ours), here, "belongs to the cluster cluster-1, this one to (none yet)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			before := c.to.Cluster()
			got, dialErr, readErr := exchange(t, c.from, c.to, c.server)
			require.Equal(t, before, c.to.Cluster())
			if c.says == "" {
				require.NoError(t, errors.Join(dialErr, readErr))
				require.Equal(t, "hello", got)
				return
			}
			require.Empty(t, got)
			require.ErrorContains(t, dialErr, c.says)
			var refused *RefusedError
			require.ErrorAs(t, readErr, &refused)
			require.ErrorAs(t, dialErr, &refused)
			if c.from.name == c.to.name {
				require.Equal(t, before, refused.Cluster)
			} else {
				require.Empty(t, refused.Cluster)
			}
		})
	}
}

func TestNetwork_JoinsTheClusterThatNamesTheServer(t *testing.T) {
	var stored string
	to := New("a", problem.NewReporter(nil))
	to.Identify(here, "", func(cluster string) error { stored = cluster; return nil })
	got, dialErr, readErr := exchange(t, member("a", there, ours), to, here)
	require.NoError(t, errors.Join(dialErr, readErr))
	require.Equal(t, "hello", got)
	require.Equal(t, []string{ours, ours}, []string{to.Cluster(), stored})

	require.NoError(t, to.Join(ours))
	require.ErrorContains(t, to.Join(other), "belongs to the cluster cluster-1 already")
	require.Equal(t, ours, to.Cluster())
}

func TestNetwork_JoinFailsIfTheIDCannotBeStored(t *testing.T) {
	n := New("a", problem.NewReporter(nil))
	n.Identify(here, "", func(string) error { return io.ErrShortWrite })
	require.ErrorIs(t, n.Join(ours), io.ErrShortWrite)
	require.Empty(t, n.Cluster())
}

// Two nodes without a cluster are connected. One joins a cluster, and the other may join
// another one.
func TestNetwork_JoinEndsConnections(t *testing.T) {
	a, b := member("a", here, ""), member("a", there, "")
	l, err := b.Listen("127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()
	acceptedCh := make(chan net.Conn)
	go func() {
		in, err := l.Accept()
		if err == nil {
			_, err = in.Read(make([]byte, 1))
		}
		if err != nil {
			t.Error(err)
		}
		acceptedCh <- in
	}()
	out, err := a.Dial(t.Context(), l.Addr().String(), "")
	require.NoError(t, err)
	defer func() { require.NoError(t, out.Close()) }()
	_, err = out.Write([]byte{1})
	require.NoError(t, err)
	in := <-acceptedCh

	_, err = out.Write([]byte{2})
	require.NoError(t, err)
	require.NoError(t, b.Join(other))
	_, err = in.Read(make([]byte, 1))
	require.ErrorIs(t, err, errChanged)
	_, err = in.Write([]byte{3})
	require.ErrorIs(t, err, errChanged)
}

// A client with another protocol, or a probe of the port, is disconnected.
func TestNetwork_Strangers(t *testing.T) {
	var log bytes.Buffer
	n := New("a", problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil))))
	for name, said := range map[string]string{
		"a probe": "", "HTTP": "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", "half a greeting": greetingMagic + "\x00\x10{",
	} {
		t.Run(name, func(t *testing.T) {
			out, in := net.Pipe()
			go func() {
				_, _ = io.WriteString(out, said)
				_ = out.Close()
			}()
			_, err := n.Accept(in).Read(make([]byte, 1))
			require.ErrorContains(t, err, "read greeting")
			require.NoError(t, in.Close())
		})
	}
	require.Empty(t, log.String())
}

// The same refusal is logged once per minute.
func TestNetwork_LogsARefusalOnce(t *testing.T) {
	var log bytes.Buffer
	to := New("a", problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil))))
	to.Identify(here, ours, nil)
	for range 3 {
		_, err, _ := exchange(t, member("a", there, other), to, "")
		require.Error(t, err)
	}
	require.Equal(t, 1, strings.Count(log.String(), "connection refused"), "%s", &log)
}

// A frozen process accepts connections and never answers.
func TestNetwork_DialEndsWithItsContext(t *testing.T) {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	_, err = New("a", problem.NewReporter(nil)).Dial(ctx, l.Addr().String(), "")
	require.ErrorIs(t, err, context.DeadlineExceeded)
}
