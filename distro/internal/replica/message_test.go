package replica

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// messages returns what a core with entries of all kinds sends to a peer.
func messages(t testing.TB) [][]byte {
	t.Helper()
	now := time.UnixMilli(simStart)
	cfg := DefaultConfig()
	cfg.Origin, cfg.PartSize = Origin{"n1", 7}, 500
	c := New(cfg, consistency.NewDataStore(), now)
	c.Observe(now, Node{Origin: Origin{"n2", 3}, Alive: true})
	for n := range 20 {
		i := host(n)
		i.Weight, i.ID, i.Enabled = float64(n%3), []string{"", "id"}[n%2], n%4 > 0
		p := consistency.Publication{
			Service: serviceKey("s"), Publisher: i.Key().Address(), Instances: []*naming.Registration{i}, Heartbeats: n%2 == 0,
		}
		c.Publish(now, p)
		if n%5 == 0 {
			p.Instances, p.Cause = nil, consistency.CauseClient
			c.Publish(now, p)
		}
		p.Service, p.Publisher, p.Heartbeats = serviceKey("other"), "other", false
		c.Publish(now, p)
	}
	var out [][]byte
	for range 20 {
		m, _ := c.Next(now, "n2")
		if m == nil {
			break
		}
		out = append(out, m)
		answer := Message{from: 3, to: 7, number: uint64(len(out)), echo: uint64(len(out)), question: true}
		answer.requests = []request{{Origin{"n3", 1}, 2}}
		read, err := Decode(m)
		require.NoError(t, err)
		for _, p := range read.parts {
			answer.position = p.to
		}
		out = append(out, answer.encode())
		c.Handle(now, "n2", &answer)
	}
	require.Greater(t, len(out), 6)
	return out
}

func TestMessage_ArrivesAsItWasSent(t *testing.T) {
	now := time.UnixMilli(simStart)
	cfg := DefaultConfig()
	cfg.Origin = Origin{"n2", 3}
	to := New(cfg, consistency.NewDataStore(), now)
	to.Observe(now, Node{Origin: Origin{"n1", 7}, Alive: true})
	for _, b := range messages(t) {
		m, err := Decode(b)
		require.NoError(t, err)
		if m.from == 7 {
			to.Handle(now, "n1", m)
		}
	}
	s, _ := to.table.Service(serviceKey("s"))
	require.Len(t, s.Instances, 16, "every fifth one was deregistered")
	for n := range 20 {
		want := *host(n)
		want.Weight, want.ID, want.Enabled = float64(n%3), []string{"", "id"}[n%2], n%4 > 0
		if n%5 > 0 {
			require.Equal(t, want, *s.Find(want.Key()))
		}
	}
}

func TestMessage_EveryCutIsAnError(t *testing.T) {
	for _, b := range messages(t) {
		whole, err := Decode(b)
		require.NoError(t, err)
		for n := range b {
			if m, err := Decode(b[:n]); err == nil {
				require.Less(t, len(m.parts), len(whole.parts), "only whole parts may be missing")
			}
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, b := range messages(f) {
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := Decode(b)
		if err != nil {
			return
		}
		now := time.UnixMilli(simStart)
		cfg := DefaultConfig()
		cfg.Origin = Origin{"n2", 3}
		c := New(cfg, consistency.NewDataStore(), now)
		c.Observe(now, Node{Origin: Origin{"n1", m.from}, Alive: true})
		c.Handle(now, "n1", m)
		random := rand.New(rand.NewPCG(uint64(len(b)), 1))
		for range 3 {
			now = now.Add(time.Duration(random.IntN(60)) * time.Second)
			c.Tick(now)
			c.Next(now, "n1")
			c.Handle(now, "n1", m)
		}
	})
}
