package history

import (
	"bytes"
	"context"
	"hash/crc32"
	"slices"
	"time"

	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/cluster/fanout"
)

const (
	pageTimeout = 5 * fanout.Timeout
	// agreementTime limits how long a starting node waits until it lists the same instances as its peer.
	agreementTime = 2 * time.Second
)

// localBegan returns the start of this node's history; zero: it has not loaded one yet.
func (t *Tracker) localBegan(context.Context, struct{}) (time.Time, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.began, nil
}

func (t *Tracker) localPage(_ context.Context, after naming.ServiceKey) ([]byte, error) {
	t.lockCurrent()
	defer t.mu.Unlock()
	p := t.pageLocked(after)
	p.Listed = make(map[naming.ServiceKey]uint64, len(p.Services))
	for k := range p.Services {
		p.Listed[k] = t.listed(k)
	}
	t.drainLocked()
	for k := range t.changed { // its checksum and its history may be of different moments
		if p.Services[k] != nil {
			p.Listed[k] = 0
		}
	}
	return p.encode()
}

// copyPeer returns the longest history that a peer has, if it began before a time; nil: there is none.
func (t *Tracker) copyPeer(ctx context.Context, before time.Time) *page {
	peers, _ := t.askBegan.AskAll(ctx, fanout.Timeout, struct{}{})
	slices.SortFunc(peers, func(a, b fanout.Answer[time.Time]) int { return a.Value.Compare(b.Value) })
	for _, peer := range peers {
		if peer.Value.IsZero() || !peer.Value.Before(before) {
			continue
		}
		deadline := time.Now().Add(agreementTime)
		p, err := readPages(func(after naming.ServiceKey) (*page, error) { return t.copyPage(ctx, peer.Node, after, deadline) })
		if err == nil {
			return p
		}
		if ctx.Err() == nil {
			problem.Passing(t.log, "the history of services cannot be copied", "peer", peer.Node, "err", err)
		}
	}
	return nil
}

// copyPage returns a page of a peer. Each node removes a crashed instance after its own sync round, so a service would
// lack that crash, or repeat it, while only one of the two nodes lists the instance. The page is therefore read again
// until they have agreed about each service, or until the deadline.
func (t *Tracker) copyPage(ctx context.Context, peer string, after naming.ServiceKey, deadline time.Time) (*page, error) {
	p, err := t.askForPage(ctx, peer, after)
	if err != nil {
		return p, err
	}
	for latest := p; !t.takeAgreed(p, latest) && time.Now().Before(deadline); {
		select {
		case <-time.After(interval / 10):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if latest, err = t.askForPage(ctx, peer, after); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func (t *Tracker) askForPage(ctx context.Context, peer string, after naming.ServiceKey) (*page, error) {
	encoded, err := t.askPage.Ask(ctx, pageTimeout, peer, after)
	if err != nil {
		return nil, err
	}
	return decodePage(bytes.NewReader(encoded))
}

// takeAgreed gives p the first version of each service that has the same instances as this node. It reports whether
// all services have one.
func (t *Tracker) takeAgreed(p, latest *page) bool {
	for k := range p.Services {
		if now := time.Now(); p.agreed[k].IsZero() && latest.Listed[k] == t.listed(k) {
			p.Services[k], p.agreed[k] = latest.Services[k], now
		}
	}
	return len(p.agreed) == len(p.Services)
}

// listed returns a checksum of the addresses of a service's ephemeral instances, which is never zero.
func (t *Tracker) listed(k naming.ServiceKey) uint64 {
	present, _ := t.router.Store(true).Service(k)
	sum := uint64(1)
	for _, i := range present.Instances {
		sum += uint64(crc32.ChecksumIEEE([]byte(i.Key().String())))
	}
	return sum
}
