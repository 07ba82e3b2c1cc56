package peernet

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"syscall"
	"time"
)

const (
	greetingMagic = "rollcall peer 1\n"
	maxGreeting   = 4 << 10 // bytes of the JSON text
	// handshakeTimeout bounds the handshake of an accepted connection, and maxHandshakes their
	// number from one address.
	handshakeTimeout = 5 * time.Second
	maxHandshakes    = 64
	// refusalLogInterval is the time for which the same refusal is not logged again, because
	// the other side tries several times per second.
	refusalLogInterval = time.Minute
)

// RefusedError means that the node at an address belongs to another cluster, or is another
// server than the one that was meant.
type RefusedError struct {
	// Cluster is the id of the other node's cluster, which a node without a cluster can join.
	// It is empty if the other node has none, or if the names of the clusters differ.
	Cluster string
	reason  string
}

// Error names the difference.
func (e *RefusedError) Error() string { return e.reason }

// greeting is the first message of each side.
type greeting struct {
	Name    string `json:"name"`              // of the cluster
	Cluster string `json:"cluster,omitempty"` // id of the cluster
	From    string `json:"from,omitempty"`    // id of the sender
	To      string `json:"server,omitempty"`  // the server that the dialer means; empty: any
}

// difference returns why the senders of two greetings do not belong together, or "".
func difference(theirs, ours greeting) string {
	const none = "(none yet)"
	switch {
	case theirs.Name != ours.Name:
		return fmt.Sprintf("the other node belongs to a cluster with the name %q, this one to %q", theirs.Name, ours.Name)
	case theirs.Cluster != ours.Cluster:
		return fmt.Sprintf("the other node belongs to the cluster %s, this one to %s", cmp.Or(theirs.Cluster, none), cmp.Or(ours.Cluster, none))
	case theirs.To != "" && theirs.To != ours.From:
		return fmt.Sprintf("the connection is for the server %s, this is %s", theirs.To, ours.From)
	case ours.To != "" && theirs.From != "" && ours.To != theirs.From:
		return fmt.Sprintf("the connection is for the server %s, but the address belongs to the server %s now", ours.To, theirs.From)
	}
	return ""
}

// admit returns the reply to a greeting. A node without a cluster joins the cluster of the sender
// if the greeting names this server.
func (n *Network) admit(g greeting) (reply greeting, cluster *string, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if g.To != "" && g.To == n.server && g.Name == n.name && n.Cluster() == "" {
		err = n.joinLocked(g.Cluster)
	}
	cluster = n.cluster.Load()
	return greeting{Name: n.name, Cluster: *cluster, From: n.server}, cluster, err
}

// clientHandshake is the handshake of the dialer.
func (c *conn) clientHandshake(own greeting) error {
	credentials := c.network.credentials.Load()
	c.keys = credentials.keys[0]
	if c.keys.authority != nil {
		if err := c.encrypt(tls.Client(c.Conn, credentials.tls)); err != nil {
			return err
		}
	}
	err := writeGreeting(c.stream(), own)
	var reply greeting
	if err == nil {
		reply, err = c.readGreeting(c.stream())
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrSecret, err) // one that does not accept this node closes the connection
	}
	if reason := difference(reply, own); reason != "" {
		c.reportOtherCluster(reply, own)
		if reply.Name != own.Name {
			reply.Cluster = ""
		}
		return &RefusedError{Cluster: reply.Cluster, reason: reason}
	}
	c.wire.belongsTo(c.network, reply.From)
	return nil
}

// disconnected reports whether a handshake ended because one side gave up. A wrong secret ends it with a TLS alert.
func disconnected(err error) bool {
	return slices.ContainsFunc([]error{io.EOF, io.ErrUnexpectedEOF, io.ErrClosedPipe, net.ErrClosed, syscall.ECONNRESET, syscall.EPIPE},
		func(end error) bool { return errors.Is(err, end) })
}

// serverHandshake is the handshake of an accepted connection.
func (c *conn) serverHandshake() error {
	timer := time.AfterFunc(handshakeTimeout, func() { _ = c.Conn.Close() })
	defer timer.Stop()
	from, _, _ := net.SplitHostPort(c.RemoteAddr().String())
	if c.network.count(from, 1) > maxHandshakes {
		c.network.count(from, -1)
		return errors.New("too many handshakes from " + from)
	}
	defer c.network.count(from, -1)
	credentials := c.network.credentials.Load()
	first := make([]byte, 1)
	if _, err := io.ReadFull(c.Conn, first); err != nil {
		return fmt.Errorf("read greeting: %w", err)
	}
	in := io.MultiReader(bytes.NewReader(first), c.Conn)
	if first[0] == tlsHandshake && credentials.tls != nil {
		if err := c.encrypt(tls.Server(peekedConn{c.Conn, in}, credentials.tls)); err != nil {
			if !disconnected(err) {
				c.network.logRefusal(c.RemoteAddr(), ErrSecret.Error())
			}
			return err
		}
		in = c.stream()
	} else if c.keys = credentials.by(nil); c.keys == nil {
		c.network.logRefusal(c.RemoteAddr(), ErrSecret.Error())
		return ErrSecret
	}
	theirs, err := c.readGreeting(in)
	if err != nil {
		return fmt.Errorf("read greeting: %w", err)
	}
	reply, cluster, err := c.network.admit(theirs)
	if err != nil {
		return err
	}
	c.cluster = cluster
	if err := writeGreeting(c.stream(), reply); err != nil {
		return fmt.Errorf("write greeting: %w", err)
	}
	if reason := difference(theirs, reply); reason != "" {
		c.reportOtherCluster(theirs, reply)
		c.network.logRefusal(c.RemoteAddr(), reason)
		return &RefusedError{Cluster: theirs.Cluster, reason: reason}
	}
	c.wire.belongsTo(c.network, theirs.From)
	return nil
}

// count changes the number of handshakes with an address and returns it.
func (n *Network) count(address string, by int) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	now := n.pending[address] + by
	n.pending[address] = now
	if now == 0 {
		delete(n.pending, address)
	}
	return now
}

func (n *Network) logRefusal(from net.Addr, reason string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	maps.DeleteFunc(n.refused, func(_ string, at time.Time) bool { return time.Since(at) > refusalLogInterval })
	if _, logged := n.refused[reason]; logged {
		return
	}
	n.refused[reason] = time.Now()
	n.log.Info("connection refused", "addr", from.String(), "reason", reason)
}

// readGreeting reads a greeting. On an encrypted connection, the certificate of the other node must
// have the server id that the greeting names.
func (c *conn) readGreeting(in io.Reader) (greeting, error) {
	g, err := readGreeting(in)
	if s := c.secure.Load(); err == nil && s != nil {
		if name := s.ConnectionState().PeerCertificates[0].Subject.CommonName; name != g.From {
			err = fmt.Errorf("the certificate of the server %s says %s", g.From, name)
		}
	}
	return g, err
}

// writeGreeting writes a line, the length of a JSON text in two bytes, and the text.
func writeGreeting(w io.Writer, g greeting) error {
	text, err := json.Marshal(g)
	if err != nil {
		return err
	}
	b := binary.BigEndian.AppendUint16([]byte(greetingMagic), uint16(len(text)))
	_, err = w.Write(append(b, text...))
	return err
}

func readGreeting(r io.Reader) (g greeting, err error) {
	head := make([]byte, len(greetingMagic)+2)
	if _, err := io.ReadFull(r, head); err != nil {
		return g, err
	}
	size := binary.BigEndian.Uint16(head[len(greetingMagic):])
	if string(head[:len(greetingMagic)]) != greetingMagic || size > maxGreeting {
		return g, errors.New("the other side does not use Rollcall's protocol between nodes")
	}
	text := make([]byte, size)
	if _, err := io.ReadFull(r, text); err != nil {
		return g, err
	}
	return g, json.Unmarshal(text, &g)
}
