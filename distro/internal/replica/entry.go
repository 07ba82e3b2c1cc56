package replica

import (
	"strings"

	"github.com/cespare/xxhash/v2"

	"rollcall/consistency"
	"rollcall/distro/internal/lifecycle"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// entry is the newest change of one key in one log. A key is service, publisher, cluster, ip
// and port.
type entry struct {
	log       *log
	service   *service
	publisher string
	instance  *naming.Registration // of a removed entry only its key, and as ID the actor if that is not the publisher
	next      *entry               // the next one with the same address hash
	seq       uint64               // 0: the log does not have it
	lifecycle.Statement

	// Only in this node's log.
	// touched is the last heartbeat; of an own tombstone, when it was written; of a pending one, the time of its content.
	touched naming.Stamp
	opened  naming.Stamp // see [lifecycle.Request]

	epoch    uint16 // a change makes earlier waits for this entry void
	state    state
	cause    consistency.Cause
	silence  silence
	reach    reach
	reported bool // a peer has found it unreachable, and this node has never reached it
	covered  bool // see [lifecycle.Entry]
	doubted  bool // its client is being asked
	listed   bool // the table has it
	dirty    bool // the table lacks its last change
	indexed  bool // at finds it
}

// http reports whether the client sends heartbeats over HTTP, to any node.
func (e *entry) http() bool { return e.Kind == lifecycle.Heartbeat }

// silence is the state of an HTTP client that sends no heartbeats, until a sync round has confirmed it.
type silence uint8

const (
	heard   silence = iota
	silent          // the instance is to be marked unhealthy
	expired         // it is to be removed
)

// state is the state of an entry on this node.
type state uint8

const (
	live state = iota // the client is registered
	// Only in this node's log: the connection closed, and the client may come back elsewhere.
	lost
	absent // the same for a grace period without a majority: only this node shows it as unhealthy

	// The log has a tombstone.
	pending // the client did not ask for it: it takes effect after a sync round
	unseen  // the same, but the instance was never here, so there is nothing to show
	removed
)

func (s state) tombstone() bool { return s >= pending }

// showable reports whether readers may see an entry in this state. That includes a pending removal.
func (s state) showable() bool { return s < unseen }

// attached reports whether a living node has the client. Every other entry that can be shown
// is an orphan.
func (e *entry) attached() bool { return e.state == live && e.log.alive }

// shown returns what readers get of an entry.
func (e *entry) shown() *naming.Registration {
	i := e.instance
	if e.Starting {
		i = i.With(starting)
	}
	if e.reach == unreachable || e.reported {
		return i.With(failsProbes)
	}
	if e.state == absent {
		return i.With(unhealthy)
	}
	return i
}

func starting(i *naming.Registration) { i.Starting = true }

func unhealthy(i *naming.Registration) { i.Healthy = false }

// comparePrecedence orders the entries of one address as the table does.
func (e *entry) comparePrecedence(o *entry) int {
	return consistency.Datum{Instance: e.instance, Version: e.version()}.
		ComparePrecedence(consistency.Datum{Instance: o.instance, Version: o.version()})
}

// version returns the version of an entry in the table. A heartbeat that is written is a change of its own.
func (e *entry) version() consistency.Version {
	if e.http() {
		return consistency.Version{Time: uint64(e.Heard), Node: e.log.Node}
	}
	return consistency.Version{Time: uint64(e.Time), Node: e.log.Node}
}

// service is a service that has entries.
type service struct {
	key      naming.ServiceKey
	hash     uint64
	metadata naming.Metadata // of the last instance that had any
	entries  int
}

// address is an ip and port in a cluster of a service, with its hash.
type address struct {
	service *service
	key     naming.InstanceKey
	hash    uint64
}

func (s *service) at(k naming.InstanceKey) address {
	return address{s, k, hashText(s.hash+uint64(k.Port), k.Cluster, k.IP)}
}

func (e *entry) address() address { return e.service.at(e.instance.Key()) }

func (e *entry) isAt(a address) bool { return e.service == a.service && e.instance.Key() == a.key }

// service returns the entry of a service, a new one if needed.
func (c *Core) service(k naming.ServiceKey) *service {
	s := c.services[k]
	if s == nil {
		s = &service{key: k, hash: hashText(0, k.Namespace, k.Group, k.Name)}
		c.services[k] = s
	}
	return s
}

// addressOf returns an address for a lookup. Unlike service, it leaves no entry of an unknown service behind.
func (c *Core) addressOf(svc naming.ServiceKey, k naming.InstanceKey) address {
	if s := c.services[svc]; s != nil {
		return s.at(k)
	}
	return address{}
}

// share saves memory: a received instance uses the equal metadata of another instance,
// and the part of the publisher's name that is its IP address.
func (s *service) share(publisher string, i *naming.Registration) {
	if !i.Metadata.IsZero() {
		i.Metadata = i.Metadata.Sharing(s.metadata)
		s.metadata = i.Metadata
	}
	if i.Cluster == naming.DefaultCluster {
		i.Cluster = naming.DefaultCluster
	}
	if n := strings.Index(publisher, i.IP); n >= 0 {
		i.IP = publisher[n : n+len(i.IP)]
	}
}

// find returns the entry of a publisher at an address in a log, nil if there is none.
func (c *Core) find(l *log, a address, publisher string) *entry {
	for e := c.entries[a.hash]; e != nil; e = e.next {
		if e.log == l && e.publisher == publisher && e.isAt(a) {
			return e
		}
	}
	return nil
}

// enter is find, and adds an entry that counts as removed if there is none.
func (c *Core) enter(l *log, a address, publisher string, i *naming.Registration) *entry {
	if e := c.find(l, a, publisher); e != nil {
		return e
	}
	e := &entry{log: l, service: a.service, publisher: publisher, instance: i, state: removed, indexed: true}
	e.next = c.entries[a.hash]
	c.entries[a.hash] = e
	a.service.entries++
	return e
}

// drop removes an entry from the index, unless that has happened already.
func (c *Core) drop(e *entry, a address) {
	if !e.indexed {
		return
	}
	e.indexed = false
	if first := c.entries[a.hash]; first != e {
		for first.next != e {
			first = first.next
		}
		first.next = e.next
	} else if e.next != nil {
		c.entries[a.hash] = e.next
	} else {
		delete(c.entries, a.hash)
	}
	e.next = nil
	a.service.entries--
	if a.service.entries == 0 {
		compactmap.Delete(&c.services, a.service.key)
	}
}

// keyOnly returns an instance that has nothing but the key of i.
func keyOnly(i *naming.Registration) *naming.Registration {
	return &naming.Registration{Cluster: i.Cluster, IP: i.IP, Port: i.Port}
}

// mix spreads the bits of x (the finalizer of MurmurHash3, public domain).
func mix(x uint64) uint64 {
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}

// hashText continues the hash h. Nodes compare hashes: it must never change.
func hashText(h uint64, texts ...string) uint64 {
	for _, s := range texts {
		h = mix(h ^ xxhash.Sum64String(s))
	}
	return h
}
