package push

import (
	"sync"
	"testing"

	"rollcall/internal/problem"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestConfig_Validate(t *testing.T) {
	require.NoError(t, DefaultConfig().Validate())
	for name, c := range map[string]struct {
		change func(*Config)
		says   string
	}{
		"no cpu":       {func(c *Config) { c.CPU = 0 }, "push.cpu is 0: it must be a percentage"},
		"too much cpu": {func(c *Config) { c.CPU = 101 }, "push.cpu is 101"},
		"first":        {func(c *Config) { c.First = 0 }, "push.first is 0s"},
		"ack":          {func(c *Config) { c.Ack = 0 }, "push.ack is 0s"},
		"retry":        {func(c *Config) { c.Retry = 0 }, "push.retry is 0s"},
		"udp-ack":      {func(c *Config) { c.UDPAck = 0 }, "push.udp-ack is 0s"},
		"udp-lease":    {func(c *Config) { c.UDPLease = 0 }, "push.udp-lease is 0s"},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := DefaultConfig()
			c.change(&cfg)
			require.ErrorContains(t, cfg.Validate(), c.says)
			_, err := New(cfg, problem.NewReporter(nil), nil)
			require.ErrorContains(t, err, c.says)
		})
	}
}

func TestNew_MetricsGoToTheGivenRegisterer(t *testing.T) {
	for range 2 { // two engines in one process
		_, err := New(DefaultConfig(), problem.NewReporter(nil), prometheus.NewRegistry())
		require.NoError(t, err)
	}
}

// Subscribes, unsubscribes, closes and changes concurrently: nothing may remain.
func TestSubscriber_SubscribeConcurrentWithClose(t *testing.T) {
	r := newRegistry()
	e, _ := start(t, r)
	for range 500 {
		s := e.NewSubscriber(Client{}, e.GRPC(), func() {})
		var wg sync.WaitGroup
		for _, f := range []naming.Filter{{}, clusters("c")} {
			wg.Go(func() { s.Subscribe(service("a"), f) })
			wg.Go(func() { s.Unsubscribe(service("a"), f) })
		}
		wg.Go(func() { e.Notify(service("a")); s.Next() })
		wg.Go(s.Close)
		wg.Wait()
		_, ok := s.Next()
		require.False(t, ok)
		require.Zero(t, e.Subscriptions())
		require.False(t, e.HasSubscribers(service("a")))
	}
	require.Empty(t, e.topics)

	s := e.NewSubscriber(Client{}, e.GRPC(), func() {})
	s.Close()
	s.Subscribe(service("a"), naming.Filter{})
	require.Empty(t, e.topics, "what is closed subscribes to nothing")
}

// Idle must follow the end of the last subscription.
func TestEngine_IdleFollowsTheLastEnd(t *testing.T) {
	r := newRegistry()
	e, _ := start(t, r)
	for range 300 {
		before := len(r.idled())
		var wg sync.WaitGroup
		for range 4 {
			s := e.NewSubscriber(Client{}, e.GRPC(), func() {})
			s.Subscribe(service("a"), naming.Filter{})
			wg.Go(s.Close)
		}
		wg.Wait()
		require.Greater(t, len(r.idled()), before)
		require.False(t, e.HasSubscribers(service("a")))
	}
}
