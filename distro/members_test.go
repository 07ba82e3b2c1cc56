package distro

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/consistency/peernet"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemtest"
)

// soon is a generous deadline for conditions.
const soon = 20 * time.Second

func eventually(t *testing.T, condition func() bool) {
	t.Helper()
	require.Eventually(t, condition, soon, 5*time.Millisecond)
}

func TestMembers_ThreeNodesJoinOverLoopback(t *testing.T) {
	t.Parallel()
	var nodes []*node
	var seeds []string
	for i, name := range []string{"n2", "n1", "n3"} {
		cfg := fast(name, uint64(i+1))
		cfg.Join = seeds
		n := start(t, cfg)
		require.NoError(t, n.Ready())
		nodes = append(nodes, n)
		seeds = append(seeds, n.Self().gossip())
	}
	agree(t, soon, nodes...)
	require.Equal(t, []string{"n1", "n2", "n3"}, nodes[0].names())
	want := nodes[1].Self()
	got, ok := nodes[0].Get("n1")
	require.True(t, ok)
	require.Equal(t, want, got)
	got, ok = nodes[2].ByID("id-n1")
	require.True(t, ok)
	require.Equal(t, want, got)
	eventually(t, func() bool { return nodes[0].told("n1") == "J" })
}

func TestMembers_StartIsInTimeWithoutOthers(t *testing.T) {
	simulated(t, func(t *testing.T) {
		cfg := inMemory("n1", 1, newNetwork().add())
		n := start(t, cfg)
		require.NoError(t, n.Ready())
		require.Equal(t, []string{"n1"}, n.names())
		require.ErrorIs(t, n.Start(), errNotRunning)
	})
}

func TestMembers_LifeCycle(t *testing.T) {
	t.Parallel()
	n := open(t, fast("n1", 1))
	require.ErrorIs(t, n.Ready(), errNotRunning)
	require.ErrorIs(t, n.Send(t.Context(), "n2", nil), errNotRunning)
	require.NotZero(t, n.Self().GossipPort)
	require.NoError(t, n.Close())
	require.NoError(t, n.Close())
	require.ErrorIs(t, n.Start(), errNotRunning)
	require.ErrorIs(t, n.Ready(), errNotRunning)
	require.ErrorIs(t, n.Update(func(*Member) {}), errNotRunning)
}

func TestMembers_LeaveIsToldApartFromDeath(t *testing.T) {
	simulated(t, func(t *testing.T) {
		_, nodes := three(t)
		require.NoError(t, nodes[1].Close())
		nodes[2].crash(t)
		eventually(t, func() bool { return strings.HasSuffix(nodes[0].told("n2"), "L") })
		eventually(t, func() bool { return strings.HasSuffix(nodes[0].told("n3"), "D") })
		require.Equal(t, []string{"n1"}, nodes[0].names())
		gone, ok := nodes[0].Get("n3")
		require.True(t, ok)
		require.False(t, gone.Alive)
		require.ErrorIs(t, nodes[0].Send(t.Context(), "n3", nil), errNotMember)
	})
}

func TestMembers_RestartShowsNewBootID(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net, nodes := three(t)
		addr := nodes[2].wire.addr
		nodes[2].crash(t)
		start(t, inMemory("n3", 33, net.addAt(addr)))
		for _, n := range nodes[:2] {
			eventually(t, func() bool { return n.last("n3").Member.Boot == 33 })
			require.Equal(t, "JU", n.told("n3"), "sooner than its death was noticed")
			require.Equal(t, uint64(3), n.last("n3").Before.Boot)
		}
	})
}

func TestMembers_SameNameAtNewAddress(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net, nodes := three(t)
		nodes[2].crash(t)
		again := start(t, inMemory("n3", 33, net.add()))
		var refused *conflictError
		require.ErrorAs(t, again.Ready(), &refused, "the others do not know yet that the previous one is dead")
		require.False(t, refused.Answers)
		require.Equal(t, []string{"10.0.0.4:7847", "10.0.0.3:7847"}, []string{refused.Mine, refused.Theirs})
		eventually(t, func() bool { return again.Ready() == nil })
		agree(t, soon, nodes[0], nodes[1], again)
		for _, n := range nodes[:2] {
			eventually(t, func() bool { return n.last("n3").Member.IP == "10.0.0.4" })
			require.Contains(t, []string{"JDJ", "JU"}, n.told("n3"))
		}
	})
}

func TestMembers_TakenNameIsRefused(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net := newNetwork()
		var nodes []*node
		logs, registries := make([]*safeBuffer, 2), make([]*prometheus.Registry, 2)
		for i, name := range []string{"n1", "n2"} {
			cfg := inMemory(name, uint64(i+1), net.add())
			logs[i], registries[i] = new(safeBuffer), prometheus.NewRegistry()
			cfg.Metrics = registries[i]
			nodes = append(nodes, openWithLog(t, cfg, slog.New(slog.NewTextHandler(logs[i], nil))))
			require.NoError(t, nodes[i].Start())
		}
		agree(t, soon, nodes...)
		second := open(t, inMemory("n2", 22, net.add()))
		err := second.Start()
		var conflict *conflictError
		require.ErrorAs(t, err, &conflict)
		require.Equal(t, &conflictError{Name: "n2", Mine: "10.0.0.3:7847", Theirs: "10.0.0.2:7847", Answers: true}, conflict)
		require.ErrorContains(t, err, "10.0.0.2:7847")
		require.ErrorContains(t, err, "10.0.0.3:7847")
		require.ErrorAs(t, second.Ready(), &conflict)
		require.NoError(t, second.Close())
		eventually(t, func() bool { return strings.Contains(logs[1].String(), "level=ERROR") })
		require.Contains(t, logs[1].String(), "another node has this node's name")
		require.Contains(t, logs[1].String(), "10.0.0.3:7847")
		eventually(t, func() bool { return strings.Contains(logs[0].String(), "two nodes have one name") })
		for _, r := range registries {
			require.NotZero(t, metric(t, r, "rollcall_members_conflicts_total"))
		}
		agree(t, soon, nodes...)
		require.NoError(t, nodes[1].Ready())
		require.Equal(t, "J", nodes[0].told("n2"), "the first was not disturbed")
	})
}

// A node returns from a partition after another one has taken over its name.
func TestMembers_ReplacedNodeIsRefused(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net, nodes := three(t)
		eventually(t, func() bool {
			nodes[2].Members.mu.Lock()
			defer nodes[2].Members.mu.Unlock()
			return nodes[2].confirmed
		})
		net.cut(nodes[0].wire, nodes[2].wire)
		net.cut(nodes[1].wire, nodes[2].wire)
		agree(t, soon, nodes[:2]...)
		elsewhere := net.add()
		net.cut(elsewhere, nodes[2].wire)
		place := start(t, inMemory("n3", 33, elsewhere))
		agree(t, soon, nodes[0], nodes[1], place)
		require.NoError(t, nodes[2].Ready(), "nobody refuses it yet")
		net.heal()
		var refused *conflictError
		eventually(t, func() bool { return errors.As(nodes[2].Ready(), &refused) })
		require.Equal(t, "10.0.0.4:7847", refused.Theirs)
		eventually(t, func() bool { return place.Ready() == nil })
		for _, n := range nodes[:2] {
			require.Equal(t, uint64(33), n.last("n3").Member.Boot)
		}
	})
}

func TestMembers_PartitionHeals(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net, nodes := three(t)
		net.cut(nodes[0].wire, nodes[2].wire)
		net.cut(nodes[1].wire, nodes[2].wire)
		agree(t, soon, nodes[:2]...)
		agree(t, soon, nodes[2])
		net.heal()
		healed := time.Now()
		agree(t, soon, nodes...)
		require.Less(t, time.Since(healed), soon/2)
		require.Equal(t, "JDJ", nodes[0].told("n3"))
		require.Equal(t, "JDJ", nodes[2].told("n1"))
	})
}

func TestMembers_SeedsAreResolvedAgain(t *testing.T) {
	simulated(t, func(t *testing.T) {
		net := newNetwork()
		first := start(t, inMemory("n1", 1, net.add()))
		cfg := inMemory("n2", 2, net.add())
		cfg.Join = []string{"rollcall.example:7847"}
		second := open(t, cfg)
		var asked atomic.Int32
		second.lookup = func(_ context.Context, host string) ([]netip.Addr, error) {
			require.Equal(t, "rollcall.example", host)
			if asked.Add(1) == 1 {
				return nil, fmt.Errorf("no such host")
			}
			return []netip.Addr{netip.MustParseAddr("10.0.0.9"), netip.MustParseAddr("10.0.0.1")}, nil
		}
		require.NoError(t, second.Start())
		agree(t, soon, first, second)
	})
}

func TestMembers_JoinsByHostName(t *testing.T) {
	t.Parallel()
	first := start(t, fast("n1", 1))
	cfg := fast("n2", 2)
	cfg.Join = []string{fmt.Sprintf("localhost:%d", first.streams.port())}
	agree(t, soon, first, start(t, cfg))
}

// of returns the configuration of a node with the id of a cluster; empty: it has no data.
func of(cluster, name string, boot uint64, join ...string) MembersConfig {
	cfg := fast(name, boot)
	cfg.Join = join
	cfg.Network = peernet.New("rollcall", problem.NewReporter(nil))
	cfg.Network.Identify(cfg.Self.ID, cluster, nil)
	return cfg
}

// A node without a cluster joins that of the first node that it was told to join, and no other.
func TestMembers_JoinsOneCluster(t *testing.T) {
	t.Parallel()
	a, b := start(t, of("a", "n1", 1)), start(t, of("b", "n2", 2))
	first := start(t, of("", "n3", 3, a.Self().gossip()))
	require.Equal(t, "a", first.cfg.Network.Cluster())
	agree(t, soon, a, first)

	second := start(t, of("", "n4", 4, a.Self().gossip(), b.Self().gossip()))
	joined, other := a, b
	want := []string{"n1", "n3", "n4"}
	if second.cfg.Network.Cluster() == "b" {
		joined, other, want = b, a, []string{"n2", "n4"}
	}
	eventually(t, func() bool { return slices.Equal(want, joined.names()) && slices.Equal(want, second.names()) })
	require.NotContains(t, other.names(), "n4")
	require.NoError(t, second.Ready())
}

// A node with data is configured to join another cluster. It continues without that cluster and reports
// the refusal.
func TestMembers_AnotherClusterIsNotJoined(t *testing.T) {
	t.Parallel()
	a := start(t, of("a", "n1", 1))
	b := start(t, of("b", "n2", 2, a.Self().gossip()))
	require.ErrorContains(t, b.Ready(), "belongs to the cluster a, this one to b; to join its cluster, start this node with an empty data directory")
	require.True(t, problem.JoinOtherCluster.Present(b.log))
	require.Equal(t, []string{"n1"}, a.names())
	require.Equal(t, []string{"n2"}, b.names())

	start(t, of("b", "n3", 3, b.Self().gossip()))
	eventually(t, func() bool { return b.Ready() == nil })
	require.NoError(t, a.Close())
	eventually(t, func() bool { return !problem.JoinOtherCluster.Present(b.log) })
}

func TestMembers_PortOfClientsIsReported(t *testing.T) {
	t.Parallel()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = conn.Read(make([]byte, 1<<10))
			_, _ = conn.Write([]byte("HTTP/1.0 400 Bad Request\r\n\r\n"))
			_ = conn.Close()
		}
	}()
	_, status := startWatched(t, of("a", "n1", 1, l.Addr().String()))
	require.Contains(t, problemtest.Await(t, status, "join-refused").Text, "use the gossip port")
	require.NoError(t, l.Close())
	problemtest.AwaitEnd(t, status, "join-refused")
}

// A node dies, and one of another cluster with the same name gets its address.
func TestMembers_AddressIsReused(t *testing.T) {
	t.Parallel()
	a := start(t, of("a", "n1", 1))
	gone := start(t, of("a", "n2", 2, a.Self().gossip()))
	agree(t, soon, a, gone)
	gone.crash(t)
	cfg := of("", "n2", 3)
	cfg.Port = gone.Self().GossipPort
	other := start(t, cfg)
	eventually(t, func() bool { return strings.HasPrefix(a.told("n2"), "JD") })
	eventually(t, func() bool { _, known := a.Get("n2"); return !known })
	require.Equal(t, "JD", a.told("n2"))
	require.Empty(t, other.told("n1"))
	require.Empty(t, other.cfg.Network.Cluster())
}

func TestDelegate_UnknownMetaData(t *testing.T) {
	t.Parallel()
	d := delegate{open(t, fast("n1", 1)).Members}
	require.ErrorContains(t, d.NotifyAlive(library("n2", []byte{9})), "format 9")
	require.NoError(t, d.NotifyAlive(library("n2", encodeMeta(Member{}))))
}

// networkWith returns the network of a node with these secrets.
func networkWith(t *testing.T, secrets ...string) *peernet.Network {
	t.Helper()
	parsed, err := peernet.ParseSecrets([]byte(strings.Join(secrets, "\n")))
	require.NoError(t, err)
	n := peernet.New("", problem.NewReporter(nil))
	require.NoError(t, n.Use(parsed))
	return n
}

func TestMembers_AnotherSecretIsRefused(t *testing.T) {
	t.Parallel()
	for name, secret := range map[string]string{"none": "insecure", "another": peernet.NewSecret()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := fast("n1", 1)
			cfg.Network = networkWith(t, peernet.NewSecret())
			first := open(t, cfg)
			require.NoError(t, first.Start())
			cfg = fast("n2", 2)
			cfg.Network, cfg.Join = networkWith(t, secret), []string{first.Self().gossip()}
			second := open(t, cfg)
			require.NoError(t, second.Start())
			require.ErrorIs(t, second.Ready(), peernet.ErrSecret)
			require.True(t, problem.JoinWrongSecret.Present(second.log))
			require.Len(t, first.Alive(), 1)
			require.Len(t, second.Alive(), 1)
		})
	}
}

func TestMembers_SecretsChangeNodeByNode(t *testing.T) {
	t.Parallel()
	former, next := peernet.NewSecret(), peernet.NewSecret()
	for _, x := range []struct {
		name string
		a, b []string
	}{
		{"the first step", []string{former}, []string{former, next}},
		{"the second step", []string{former, next}, []string{next, former}},
		{"the third step", []string{next, former}, []string{next}},
		{"the first secret", []string{"insecure"}, []string{"insecure", next}},
		{"the first secret in use", []string{"insecure", next}, []string{next, "insecure"}},
		{"the first secret is needed", []string{next, "insecure"}, []string{next}},
	} {
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			cfg := fast("n1", 1)
			cfg.Network = networkWith(t, x.a...)
			n1 := open(t, cfg)
			require.NoError(t, n1.Start())
			cfg = fast("n2", 1)
			cfg.Network, cfg.Join = networkWith(t, x.b...), []string{n1.Self().gossip()}
			n2 := open(t, cfg)
			var got atomic.Int64
			n1.Receive(func(string, []byte) { got.Add(1) })
			require.NoError(t, n2.Start())
			agree(t, soon, n1, n2)
			require.NoError(t, n2.Send(t.Context(), "n1", []byte("x")))
			eventually(t, func() bool { return got.Load() == 1 })
		})
	}
}

func TestMembers_UpdateReachesTheOthers(t *testing.T) {
	simulated(t, func(t *testing.T) {
		_, nodes := three(t)
		require.NoError(t, nodes[0].Update(func(m *Member) {
			m.Draining, m.Voter = true, true
			m.Name, m.IP, m.Alive = "other", "10.9.9.9", false // not for a node to say
		}))
		require.Equal(t, "n1", nodes[0].Self().Name)
		for _, n := range nodes[1:] {
			eventually(t, func() bool { return n.told("n1") == "JU" })
			require.Equal(t, nodes[0].Self(), n.last("n1").Member)
		}
		require.Error(t, nodes[0].Update(func(m *Member) { m.Version = strings.Repeat("v", 65) }))
		require.Equal(t, "test", nodes[0].Self().Version)
	})
}

func TestMembers_ThousandMessagesArrive(t *testing.T) {
	t.Parallel()
	first, second := open(t, fast("n1", 1)), open(t, fast("n2", 2))
	var mu sync.Mutex
	seen := make(map[string]int)
	second.Receive(func(from string, payload []byte) {
		mu.Lock()
		defer mu.Unlock()
		seen[from+" "+string(payload)]++
	})
	second.cfg.Join = []string{first.Self().gossip()}
	require.NoError(t, first.Start())
	require.NoError(t, second.Start())
	agree(t, soon, first, second)
	var senders sync.WaitGroup
	for s := range 4 {
		senders.Go(func() {
			payload := make([]byte, 0, 32)
			for i := range 250 {
				payload = fmt.Appendf(payload[:0], "%d", s*250+i)
				if err := first.Send(t.Context(), "n2", payload); err != nil {
					t.Errorf("send: %v", err)
				}
			}
		})
	}
	senders.Wait()
	eventually(t, func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(seen) == 1000
	})
	for i := range 1000 {
		require.Equal(t, 1, seen[fmt.Sprintf("n1 %d", i)])
	}
	dialed, _ := connections(first.streams)
	require.Equal(t, 1, dialed, "one connection carries all")
	require.ErrorIs(t, first.Send(t.Context(), "n2", make([]byte, maxMessage+1)), errTooLarge)
	require.ErrorIs(t, first.Send(t.Context(), "n1", nil), errNotMember)
}

func TestMembers_LargeMessage(t *testing.T) {
	t.Parallel()
	cfg := fast("n1", 1)
	cfg.SendTimeout, cfg.StreamTimeout = soon, soon // 16 MB take seconds on a busy machine
	first, second := open(t, cfg), open(t, fast("n2", 2))
	gotCh := make(chan int, 1)
	second.Receive(func(_ string, payload []byte) { gotCh <- len(payload) })
	second.cfg.Join = []string{first.Self().gossip()}
	require.NoError(t, first.Start())
	require.NoError(t, second.Start())
	agree(t, soon, first, second)
	require.NoError(t, first.Send(t.Context(), "n2", make([]byte, maxMessage)))
	require.Equal(t, maxMessage, <-gotCh)
}

// A peer that does not read blocks neither Send nor Close.
func TestMembers_SendEndsAtItsTimeLimit(t *testing.T) {
	t.Parallel()
	for name, reads := range map[string]bool{"frozen process": false, "stuck reader": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := fast("n1", 1)
			cfg.LeaveTimeout = 200 * time.Millisecond
			cfg.SendTimeout, cfg.StreamTimeout = time.Minute, time.Minute // only waiting for one of them takes so long
			n := start(t, cfg)
			n.setAlive(stuck(t, "n2", reads))
			began := time.Now()
			ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
			defer cancel()
			var senders sync.WaitGroup
			for range sendsPerPeer + 1 {
				senders.Go(func() {
					if err := n.Send(ctx, "n2", make([]byte, 300<<10)); !errorsIsDeadline(err) {
						t.Errorf("send: %v", err)
					}
				})
			}
			senders.Wait()
			require.Less(t, time.Since(began), n.cfg.SendTimeout)
			require.NoError(t, n.Close())
			require.Less(t, time.Since(began), n.cfg.StreamTimeout)
		})
	}
}

// For a slow listener there is at most one pending event per member, and the last event has
// the latest state.
func TestMembers_SlowListener(t *testing.T) {
	t.Parallel()
	n := open(t, fast("n1", 1))
	goOn := make(chan struct{})
	n.Listen(func(Event) { <-goOn })
	require.NoError(t, n.Start())
	n.setAlive(Member{Name: "first", Alive: true})
	eventually(t, func() bool { return n.told("first") == "J" })
	for boot := range uint64(1000) {
		n.setAlive(Member{Name: "n2", Boot: boot + 1, Alive: true})
		n.setDead("n2")
		n.setAlive(Member{Name: "n3", Boot: boot + 1, Alive: true})
	}
	n.recordGoodbye("n2", 1000)
	n.Members.mu.Lock()
	require.Len(t, n.changed, 2)
	n.Members.mu.Unlock()
	close(goOn)
	eventually(t, func() bool { return n.told("n3") == "J" })
	require.Equal(t, uint64(1000), n.last("n3").Member.Boot)
	require.Empty(t, n.told("n2"), "was not there before and is not there now")
}

func TestMembers_OwnAddressAmongTheSeeds(t *testing.T) {
	t.Parallel()
	reg := prometheus.NewRegistry()
	cfg := fast("n1", 1)
	cfg.Bind, cfg.Self.IP = "0.0.0.0", "127.0.0.2"
	cfg.Metrics = reg
	n := open(t, cfg)
	n.cfg.Join = []string{n.Self().gossip(), fmt.Sprintf("127.0.0.1:%d", n.Self().GossipPort)}
	require.NoError(t, n.Start())
	eventually(t, func() bool { return metric(t, reg, "rollcall_members_join_attempts_total") > 1 })
	require.NoError(t, n.Ready())
	require.Equal(t, []string{"n1"}, n.names())
}

func TestMembers_Metrics(t *testing.T) {
	t.Parallel()
	reg := prometheus.NewRegistry()
	n := open(t, func() MembersConfig { c := fast("n1", 1); c.Metrics = reg; return c }())
	n.setAlive(Member{Name: "n2", Alive: true})
	require.InDelta(t, 2, metric(t, reg, "rollcall_members_alive"), 0)
	require.NoError(t, n.Close())
	left, err := reg.Gather()
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestMembers_ConcurrentUse(t *testing.T) {
	t.Parallel()
	_, nodes := three(t)
	var users sync.WaitGroup
	for i := range 8 {
		users.Go(func() {
			n := nodes[i%3]
			for j := range 50 {
				_ = n.Update(func(m *Member) { m.Voter = j%2 == 0 })
				_ = n.Send(t.Context(), "n2", []byte("hello"))
				_, _ = n.ByID("id-n3")
				_, _ = n.Get("n1")
				_ = n.Alive()
				_ = n.Ready()
				if i == 7 && j == 25 {
					_ = n.Close()
				}
			}
		})
	}
	users.Wait()
	agree(t, soon, nodes[0], nodes[2])
}

func TestEventKind_String(t *testing.T) {
	t.Parallel()
	require.Equal(t, "joined updated left died unknown", fmt.Sprintf("%s %s %s %s %s", Joined, Updated, Left, Died, EventKind(0)))
}

func TestBridge_Levels(t *testing.T) {
	t.Parallel()
	var b bytes.Buffer
	log := libraryLog(slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}})))
	for _, line := range []string{
		"[DEBUG] memberlist: Stream connection from=127.0.0.1:1",
		"[INFO] memberlist: Suspect n2 has failed, no acks received",
		"[WARN] memberlist: handler queue full, dropping message (3) from=127.0.0.1:1",
		"[WARN] memberlist: handler queue full, dropping message (3) from=127.0.0.1:2",
		"[ERR] memberlist: Failed fallback TCP ping: timeout",
		"[ERR] memberlist: failed to receive: No installed keys could decrypt the message",
		"[WARN] yamux: frame for missing stream: 3",
		"no level",
	} {
		log.Println(line)
	}
	require.Equal(t, `level=DEBUG msg="Stream connection from=127.0.0.1:1"
level=DEBUG msg="Suspect n2 has failed, no acks received"
level=WARN msg="handler queue full, dropping message (3) from=127.0.0.1:1"
level=DEBUG msg="Failed fallback TCP ping: timeout"
level=WARN msg="failed to receive: No installed keys could decrypt the message"
level=DEBUG msg="frame for missing stream: 3"
level=DEBUG msg="no level"
`, b.String())
}

// metric returns the sum of a metric over its labels.
func metric(t *testing.T, reg *prometheus.Registry, name string) float64 {
	t.Helper()
	families, err := reg.Gather()
	require.NoError(t, err)
	sum := 0.0
	for _, f := range families {
		if f.GetName() == name {
			for _, m := range f.GetMetric() {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return sum
}

// safeBuffer is a buffer for concurrent reads and writes.
type safeBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *safeBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *safeBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}
