package registry

import (
	"strings"
	"sync"

	"rollcall/consistency"
	"rollcall/internal/system/compactmap"
	"rollcall/naming"
)

// publishers has the clients that have an instance in a store.
type publishers struct {
	mu   sync.Mutex
	byID map[string]publisher
}

type publisher struct {
	instances  int32
	connection bool // otherwise its ID is the ip:port of its instances
}

// newPublishers follows a store that has not started.
func newPublishers(store consistency.Reader) *publishers {
	p := &publishers{byID: make(map[string]publisher)}
	for _, k := range store.Services("") {
		for _, d := range store.Matching(k, func(*naming.Registration) bool { return true }) {
			p.add(d.Publisher, d.Instance, 1)
		}
	}
	store.Watch(func(c consistency.Change) {
		switch {
		case c.Before == nil && c.After != nil:
			p.add(c.Publisher, c.After, 1)
		case c.Before != nil && c.After == nil:
			p.add(c.Publisher, c.Before, -1)
		}
	})
	return p
}

func (p *publishers) add(id string, i *naming.Registration, delta int32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	counted, known := p.byID[id]
	if !known {
		counted.connection = id != i.Key().Address()
	}
	counted.instances += delta
	if counted.instances <= 0 {
		compactmap.Delete(&p.byID, id)
		return
	}
	p.byID[id] = counted
}

func (p *publishers) count() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.byID)
}

// appendClients appends the publishers in any order.
func (p *publishers) appendClients(all []naming.Client, ephemeral bool) []naming.Client {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, counted := range p.byID {
		c := naming.Client{ID: id, Ephemeral: ephemeral, Connection: counted.connection}
		if !c.Connection {
			ip, port, _ := strings.CutLast(id, ":")
			c.IP = ip
			c.Port, _ = naming.ParsePort(port) // that of an instance
		}
		all = append(all, c)
	}
	return all
}
