package reach

import (
	"context"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/service/probe"
)

const (
	host     = "192.0.2.1"
	gonePort = 1 // of an instance that has deregistered
)

// script is a store and a network. It opens no socket.
type script struct {
	fresh, unconfirmed []consistency.ProbeTarget
	results            []probe.Class // of the next probes; the last one repeats
	off                bool

	mu       sync.Mutex
	probedAt []int // seconds
	verdicts []bool
}

func (s *script) NewTargets() (targets []consistency.ProbeTarget) {
	targets, s.fresh = s.fresh, nil
	return targets
}

func (s *script) NeedsProbe(t consistency.ProbeTarget) bool { return t.Port != gonePort }
func (s *script) Unconfirmed() []consistency.ProbeTarget    { return s.unconfirmed }

func (s *script) Probed(_ consistency.ProbeTarget, reachable bool) {
	s.verdicts = append(s.verdicts, reachable)
}

func (s *script) run(t *testing.T, d time.Duration) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		p := New(Config{
			Rate: 5000, InFlight: 100, Enabled: func() bool { return !s.off }, Overloaded: func() bool { return false },
			Connect: func(netip.AddrPort) probe.Class {
				s.mu.Lock()
				defer s.mu.Unlock()
				s.probedAt = append(s.probedAt, int(time.Since(began).Seconds()))
				return s.results[min(len(s.probedAt), len(s.results))-1]
			},
		}, s)
		ctx, cancel := context.WithTimeout(t.Context(), d)
		defer cancel()
		p.Run(ctx)
	})
}

func at(ports ...int) (targets []consistency.ProbeTarget) {
	for _, port := range ports {
		targets = append(targets, consistency.ProbeTarget{IP: host, Port: port})
	}
	return targets
}

func TestLearn_ConnectsOnceToEachAddressThatIsStillRegistered(t *testing.T) {
	s := &script{fresh: at(80, 80, gonePort), results: []probe.Class{probe.Passed}}
	s.run(t, time.Hour)
	require.Equal(t, []int{11}, s.probedAt)
	require.Equal(t, []bool{true, true}, s.verdicts)
}

func TestLearn_GivesUpAfterThreeAttempts(t *testing.T) {
	s := &script{fresh: at(80), results: []probe.Class{probe.NoAnswer}}
	s.run(t, time.Hour)
	require.Equal(t, []int{11, 71, 671}, s.probedAt)
	require.Empty(t, s.verdicts)
}

func TestLearn_LimitsTheProbesOfOneHost(t *testing.T) {
	s := &script{results: []probe.Class{probe.Passed}}
	for port := range 2000 {
		s.fresh = append(s.fresh, at(1000+port)...)
	}
	s.run(t, window)
	require.Len(t, s.probedAt, probesPerHost)
}

func TestCheck_NeedsThreeFailuresInARow_AndIgnoresFaultsOfTheNode(t *testing.T) {
	s := &script{unconfirmed: at(80), results: []probe.Class{
		probe.Failed, probe.Failed, probe.Passed, probe.NoAnswer, probe.Inconclusive, probe.NoRoute, probe.Failed, probe.Failed,
	}}
	s.run(t, 7*Timeout+time.Second)
	require.Equal(t, []bool{true, false}, s.verdicts)
}

func TestCheck_BeginsAtOnce_AndThenKeepsItsInterval(t *testing.T) {
	s := &script{unconfirmed: at(80), results: []probe.Class{probe.Failed}}
	s.run(t, 2*Timeout+time.Second)
	require.Equal(t, []int{0, 2, 4}, s.probedAt)
	require.Equal(t, []bool{false}, s.verdicts)
}

func TestProber_SwitchedOff_EndsMarksWithoutAConnection(t *testing.T) {
	s := &script{fresh: at(80), unconfirmed: at(81), off: true}
	s.run(t, time.Minute)
	require.Empty(t, s.probedAt)
	require.Contains(t, s.verdicts, true)
}

func TestVerify(t *testing.T) {
	for _, c := range []struct {
		ip, from string
		via      access.Via
		want     bool
	}{
		{host, host + ":1", access.Direct, true},
		{host, "[::ffff:192.0.2.1]:0", access.Forwarded, true},
		{"[2001:DB8:0::1]", "[2001:db8::1]:1", access.Direct, true},
		{"192.0.2.2", host + ":1", access.Direct, false},
		{"example.test", host + ":1", access.Direct, false},
		{"example.test", "unknown", access.Forwarded, false},
		{host, host + ":1", access.FromProxy, false},
		{host, host + ":1", access.Disputed, false},
		{"127.0.0.1", "127.0.0.1:1", access.Direct, false},
		{"fe80::1", "[fe80::1]:1", access.Direct, false},
	} {
		require.Equal(t, c.want, Verify(new(naming.NewRegistration(c.ip, 80)), c.from, c.via).SelfRegistered, c)
	}
}
