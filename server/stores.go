package server

import (
	"errors"
	"fmt"
	"net"
	"os"

	"rollcall/server/internal/cluster/secret"

	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/distro"
	"rollcall/raftstore"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/cluster/peers"
)

// stores are the two stores of a node, and its connections to its peers.
type stores struct {
	network   *peernet.Network
	secrets   *secret.Files
	boot      uint64 // identifies this run of the node
	ranBefore bool   // with this data directory

	ephemeral  *distro.Store
	persistent consistency.Persistent // forwards writes to the leader
	fanout     *fanout.Nodes

	// These are nil on a standalone node.
	members *distro.Members
	cluster *peers.Cluster
	service *peers.Service
}

// openStores opens the data directory and the ports of peers. The persistent store is first, because it has the
// identity of the node.
func (n *Node) openStores() (_ *stores, err error) {
	cfg := n.cfg
	s := &stores{network: peernet.New(cfg.Cluster, n.log)}
	s.secrets = cfg.secrets(s.network, n.log.Logger)
	if _, err := s.secrets.Read(); err != nil {
		return nil, err
	}
	if err := n.openRaft(s); err != nil {
		return nil, err
	}
	n.add("secret", func() error { return s.secrets.Create(n.persistent) }, nil)

	_, err = os.Stat(cfg.bootFile())
	s.ranBefore = err == nil
	s.boot, err = distro.NextBoot(cfg.bootFile())
	if err != nil {
		return nil, err
	}
	if cfg.clustered() {
		s.members, err = distro.NewMembers(cfg.members(s.network, n.persistent.ID(), n.version, s.boot, n.metrics), n.log)
		if err != nil {
			return nil, err
		}
		n.add("members", s.members.Start, s.members.Close)
	}
	ephemeral := cfg.distro(s.network, s.boot, s.members, n.persistent, n.metrics)
	ephemeral.Overloaded = n.admission.Overloaded
	s.ephemeral, err = distro.New(ephemeral, n.log)
	if err != nil {
		return nil, err
	}
	if err := n.connectPeers(s); err != nil {
		return nil, err
	}
	n.add("distro", func() error { return s.ephemeral.Start(n.presence) }, s.ephemeral.Close)
	n.router = consistency.NewRouter(s.ephemeral, s.persistent)
	return s, nil
}

func (n *Node) openRaft(s *stores) (err error) {
	if err := markLostData(n.cfg, n.log.Logger); err != nil {
		return err
	}
	cfg := n.cfg.raft(s.network, n.metrics)
	cfg.Process = n.admission
	n.persistent, err = raftstore.New(cfg, n.log)
	if _, listening := errors.AsType[*net.OpError](err); listening {
		return fmt.Errorf("%w; choose another --raft-port", err)
	}
	if err != nil {
		return err
	}
	n.add("raftstore", func() error {
		if s.cluster == nil {
			return n.persistent.Start(nil)
		}
		return n.persistent.Start(s.cluster)
	}, n.persistent.Close)
	return nil
}

// connectPeers makes the client side of the RPCs between nodes, and opens the port of their service.
func (n *Node) connectPeers(s *stores) error {
	if s.members == nil {
		s.persistent, s.fanout = n.persistent, fanout.New(n.cfg.Node, nil)
		return nil
	}
	s.cluster = peers.NewCluster(s.network, s.members, n.persistent, s.ephemeral, n.log, n.metrics)
	n.runFallible("peers", s.cluster.Run)
	s.persistent, s.fanout = s.cluster.Forward(n.persistent), fanout.New(n.cfg.Node, s.cluster)
	listener, err := n.listen(s.network.Listen, n.cfg.PeerPort, "peer-port")
	if err != nil {
		return err
	}
	s.service = peers.NewService(listener, n.log)
	return nil
}
