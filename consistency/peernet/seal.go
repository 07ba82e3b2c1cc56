package peernet

import (
	"bytes"
	"slices"
)

// Overhead is the most that Seal adds to a packet.
const Overhead = 2 + 36

// label is the prefix of a packet without encryption: a label as memberlist reads it, with the
// cluster of the sender. Without a cluster there is none.
func label(cluster []byte) []byte {
	if len(cluster) == 0 {
		return nil
	}
	return append([]byte{244, byte(len(cluster))}, cluster...)
}

// Seal returns a packet for another node of the cluster.
func (n *Network) Seal(packet []byte) []byte {
	cluster := []byte(n.Cluster())
	if k := n.credentials.Load().keys[0]; k.packets != nil {
		return k.packets.Seal(nil, nil, packet, cluster)
	}
	return append(label(cluster), packet...)
}

// Unseal returns the content of a packet that Seal has made on another node of the cluster.
func (n *Network) Unseal(packet []byte) ([]byte, bool) {
	cluster := []byte(n.Cluster())
	for _, k := range n.credentials.Load().keys {
		if k.packets != nil {
			if b, err := k.packets.Open(nil, nil, packet, cluster); err == nil {
				return b, true
			}
		} else if b, ok := bytes.CutPrefix(packet, label(cluster)); ok {
			return b, true
		}
	}
	return nil, false
}

// Protect encrypts a value that is stored, so that it cannot be read without the secret of the cluster.
// A cluster without a secret stores it as it is.
func (n *Network) Protect(value []byte) []byte {
	if k := n.credentials.Load().keys[0]; k.stored != nil {
		return k.stored.Seal(nil, nil, value, nil)
	}
	return append([]byte(insecure), value...)
}

// Plain reports whether a cluster without a secret has stored a value, so that any node can read it.
func Plain(protected []byte) bool { return bytes.HasPrefix(protected, []byte(insecure)) }

// Reveal returns a value that Protect has encrypted on any node. current is false if another secret
// than the present one did.
func (n *Network) Reveal(protected []byte) (value []byte, current, ok bool) {
	credentials := n.credentials.Load()
	if Plain(protected) {
		return protected[len(insecure):], credentials.keys[0].stored == nil, true
	}
	for i, k := range slices.Concat(credentials.keys, credentials.former) {
		if k.stored == nil {
			continue
		}
		if value, err := k.stored.Open(nil, nil, protected, nil); err == nil {
			return value, i == 0, true
		}
	}
	return nil, false, false
}
