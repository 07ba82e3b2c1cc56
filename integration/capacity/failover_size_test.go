package capacity

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
)

// javaProvider is a process with one instance that follows the rules of the Java SDK.
type javaProvider struct {
	ip, token string
	service   Service
	servers   []string     // it begins with the first
	killed    *atomic.Bool // until it is set, the process knows only the first server
	mortal    bool         // it ends with the first server
	at        atomic.Int32 // 1 + the index of the server that has its registration; 0: none
	failures  atomic.Int32 // connections that failed or ended since the kill
}

func (p *javaProvider) run(ctx context.Context) {
	dialer := &net.Dialer{Timeout: SDKCall, LocalAddr: &net.TCPAddr{IP: net.ParseIP(p.ip)}}
	for server, attempts := 0, 0; ctx.Err() == nil; {
		c, err := DialLight(ctx, dialer, p.servers[server], p.token, SDKCall)
		if err == nil {
			attempts = 0
			stop := context.AfterFunc(ctx, func() { _ = c.Socket.Close() })
			p.stay(c, server)
			stop()
			_ = c.Socket.Close()
			p.at.Store(0)
		} else {
			attempts++
			<-time.After(time.Duration(min(attempts/len(p.servers)+1, 50)) * SDKPause)
		}
		switch {
		case !p.killed.Load():
			continue
		case p.mortal:
			return
		case p.failures.Add(1) == 1: // the SDK shuffles its list, so the clients of one server go to all others
			server = 1 + rand.IntN(len(p.servers)-1)
		default:
			server = (server + 1) % len(p.servers)
		}
	}
}

// stay registers the instance, and returns when the connection is of no use.
func (p *javaProvider) stay(c *LightConn, server int) {
	wait := rand.N(SDKRedo)
	for c.Idle(wait) == nil {
		if p.at.Load() == 0 {
			wait = SDKRedo
			if Succeed(c, "InstanceRequest",
				p.service.Fields().With(Fields{"type": "registerInstance", "instance": Instance(p.ip, 80)})) == nil {
				p.at.Store(int32(1 + server))
				wait = SDKIdle
			}
			continue
		}
		for failed := 1; Succeed(c, "HealthCheckRequest", Fields{}) != nil; failed++ {
			if failed == SDKChecks {
				return
			}
		}
	}
}

// A node with 20,000 clients is killed. One client of each service dies with it: their removal shows that
// the grace period has ended, and that the subscribers would notice others.
func TestFailover_TwentyThousandConnections(t *testing.T) {
	OnlyAtFullSize(t)
	Alone(t)
	const services, otherFiles, starting = 200, 200, 3000
	var files syscall.Rlimit
	require.NoError(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files))
	providers := make([]*javaProvider, min(20_000, files.Max-otherFiles))
	t.Logf("%d connections; a process may open %d files", len(providers), files.Max)

	c := StartCluster(t, 3, WithArgs("--anonymous", "none"))
	victim, survivors := c.Nodes[0], c.Nodes[1:]
	token := victim.AddApplication(t, "shop", "writer")
	servers := []string{victim.GRPCAddr(), survivors[0].GRPCAddr(), survivors[1].GRPCAddr()}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	registered := func(all []*javaProvider, at ...int32) func() error {
		return func() error {
			if n := slices.IndexFunc(all, func(p *javaProvider) bool { return !slices.Contains(at, p.at.Load()) }); n >= 0 {
				return fmt.Errorf("%s is not at the nodes %v but at %d (0: none); an overloaded machine can cause this", all[n].ip, at, all[n].at.Load())
			}
			return nil
		}
	}
	living := make(map[string][]string) // addresses by service
	var mortals []string
	var killed atomic.Bool
	for k := range providers {
		p := &javaProvider{
			ip: fmt.Sprintf("127.1.%d.%d", k/250, 1+k%250), token: token, service: Service{Name: fmt.Sprint("s", k%services)},
			servers: servers, killed: &killed, mortal: k < services,
		}
		if providers[k] = p; p.mortal {
			mortals = append(mortals, p.ip+":80")
		} else {
			living[p.service.Name] = append(living[p.service.Name], p.ip+":80")
		}
		wg.Go(func() { p.run(ctx) })
		if k >= starting && k%100 == 0 {
			Eventually(t, time.Minute, registered(providers[max(0, k-starting-100):k-starting], 1))
		} else if k%100 == 0 {
			Pause(t, SDKRedo*100/starting)
		}
	}
	Eventually(t, time.Minute, registered(providers, 1))

	// Each list that a subscriber of a survivor receives from now on must have all living instances.
	var subscribers []*Conn
	for _, n := range survivors {
		Eventually(t, time.Minute, func() error {
			if have := int(n.Metric(t, "rollcall_instances")); have != len(providers) {
				return fmt.Errorf("%s has %d instances", n.Name, have)
			}
			return nil
		})
		s := Connect(t, n.GRPCAddr(), WithLogin(token))
		for name := range living {
			s.Subscribe(t, Service{Name: name}, "")
		}
		subscribers = append(subscribers, s)
	}
	t.Logf("the node with all connections has %d MB", UsageOf(t, c.Nodes)[0].RSS>>20)

	killedAt := time.Now()
	killed.Store(true)
	victim.Kill(t)
	Eventually(t, 2*time.Minute, registered(providers[services:], 2, 3))
	t.Logf("all are registered again after %v", time.Since(killedAt).Round(100*time.Millisecond))

	for _, s := range subscribers {
		for final := make(map[string]bool); len(final) < services; {
			list := s.NextPush(t, 5*time.Minute)
			for _, addr := range living[list.Name] {
				h, listed := list.Host(addr)
				require.True(t, listed && h.Healthy, "%s of %s: listed %v", addr, list.Name, listed)
			}
			if len(list.Hosts) == len(living[list.Name]) {
				final[list.Name] = true
			}
		}
	}
	for k, n := range survivors {
		require.Empty(t, subscribers[k].Collect(t, Secs(2)))
		require.Equal(t, len(providers)-services, int(n.Metric(t, "rollcall_instances")))
		require.Zero(t, n.Metric(t, "rollcall_distro_orphans"))
		removals, _ := RecordedEvents(t, n, "--since", killedAt.Format(time.RFC3339Nano), "--kind",
			"orphan-removed,connection-lost,expired,deregistered,replaced,unhealthy")
		var removed []string
		for _, e := range removals {
			require.Equal(t, "orphan-removed", e.Kind, "%+v", e)
			removed = append(removed, e.Address)
		}
		require.ElementsMatch(t, mortals, removed)
	}
	require.NoError(t, registered(providers[services:], 2, 3)())
	failures := 0
	for _, p := range providers[services:] {
		failures += int(p.failures.Load()) - 1
	}
	t.Logf("%d further connections failed or ended", failures)
}
