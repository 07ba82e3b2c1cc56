package distro

import (
	"bytes"
	"fmt"
	"net"
	"strconv"

	"github.com/hashicorp/memberlist"
)

// delegate receives the calls of memberlist. Those about nodes run under the library's lock, so they only
// record the event and wake the dispatcher.
type delegate struct{ m *Members }

// decode turns the library's node into a member.
func (d delegate) decode(n *memberlist.Node) (Member, error) {
	member, err := decodeMeta(n.Meta)
	if err != nil {
		return Member{}, fmt.Errorf("node %s at %s: %w", n.Name, n.Address(), err)
	}
	member.Name, member.IP, member.GossipPort, member.Alive = n.Name, n.Addr.String(), int(n.Port), true
	return member, nil
}

// NotifyAlive refuses nodes with meta data that this program cannot read.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	_, err := d.decode(n)
	return err
}

// NotifyMerge refuses lists of nodes with meta data that this program cannot read, and
// records the address that the other node has for this one. It is not called under the
// library's lock.
func (d delegate) NotifyMerge(nodes []*memberlist.Node) error {
	for _, n := range nodes {
		member, err := d.decode(n)
		// Unreadable metadata prevents the merge only if its node is alive.
		harmlessError := err != nil && n.State != memberlist.StateAlive
		if n.State == memberlist.StateLeft || harmlessError {
			continue
		}
		if err != nil {
			return err
		}
		if n.Name == d.m.cfg.Self.Name {
			d.m.recordView(conflict{name: n.Name, other: address(n), boot: member.Boot})
		}
	}
	return nil
}

// NotifyJoin enters a node.
func (d delegate) NotifyJoin(n *memberlist.Node) {
	if n.Name == d.m.cfg.Self.Name {
		return
	}
	if member, err := d.decode(n); err == nil {
		d.m.setAlive(member)
	}
}

// NotifyUpdate enters what changed of a node.
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.NotifyJoin(n) }

// NotifyLeave enters that a node left or died: the library does not say which.
func (d delegate) NotifyLeave(n *memberlist.Node) {
	if n.Name != d.m.cfg.Self.Name {
		d.m.setDead(n.Name)
	}
}

// NotifyConflict notes that two nodes have one name.
func (d delegate) NotifyConflict(have, other *memberlist.Node) {
	theirs, err := decodeMeta(other.Meta)
	if err != nil {
		return
	}
	d.m.recordConflict(conflict{name: have.Name, owner: address(have), other: address(other), boot: theirs.Boot})
}

func address(n *memberlist.Node) string {
	return net.JoinHostPort(n.Addr.String(), strconv.Itoa(int(n.Port)))
}

// NodeMeta returns the description of this node for the others.
func (d delegate) NodeMeta(int) []byte { return encodeMeta(d.m.Self()) }

// NotifyMsg passes a message on.
func (d delegate) NotifyMsg(b []byte) {
	e, err := decodeEnvelope(b)
	if err != nil {
		d.m.log.Debug("message dropped", "err", err)
		return
	}
	switch e.kind {
	case kindMessage:
		d.m.metrics.received(len(e.body))
		if d.m.receive != nil {
			body := bytes.Clone(e.body)
			d.m.callbacks.run(func() { d.m.receive(e.from, body) })
		}
	case kindGoodbye:
		d.m.recordGoodbye(e.from, e.boot)
	default:
		d.m.log.Debug("message dropped", "peer", e.from, "kind", int(e.kind))
	}
}

// GetBroadcasts returns nothing: the library's broadcasts carry some 85 messages a
// second.
func (delegate) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState returns which node this is.
func (d delegate) LocalState(bool) []byte {
	e := envelope{kind: kindState, from: d.m.cfg.Self.Name, boot: d.m.Self().Boot}
	return e.encode()
}

// MergeRemoteState learns which node this one has joined: it may be itself.
func (d delegate) MergeRemoteState(b []byte, _ bool) {
	e, err := decodeEnvelope(b)
	if self := d.m.Self(); err == nil && e.kind == kindState && e.from == self.Name && e.boot == self.Boot {
		d.m.recordSelfJoin()
	}
}
