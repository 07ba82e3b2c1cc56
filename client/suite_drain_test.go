package client_test

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/naming"
)

// Nacos does not name the callers. After the default of DrainWait, a subscriber and a client that
// only polls have a list without the instance.
func TestSuiteDrain_Nacos(t *testing.T) {
	t.Parallel()
	address := os.Getenv(nacosEnv)
	if address == "" {
		t.Skipf("NOT RUN against Nacos: set %s to the host:port of a Nacos 2.x server", nacosEnv)
	}
	eachMode(t, func(t *testing.T, mode client.Mode) {
		t.Parallel()
		cfg := configOf(t, address)
		cfg.Username, cfg.Password = os.Getenv(nacosEnv+"_USER"), os.Getenv(nacosEnv+"_PASSWORD")
		pushed := dial(t, cfg)
		cfg.Mode = mode
		provider := dial(t, cfg)
		cfg.Mode, cfg.UDPPushes = client.ModeHTTP, false
		polling := dial(t, cfg)
		s := naming.ServiceKey{Group: "rollcall-suite", Name: fmt.Sprintf("drain-%d-%d", mode, time.Now().UnixNano())}
		require.NoError(t, provider.RegisterBatch(bounded(t), s, []naming.Instance{host(1), host(2)}))
		require.NoError(t, pushed.Register(bounded(t), s, host(3)))
		callers := []*client.Client{pushed, polling, provider}
		for _, c := range callers {
			subscribed(t, c, s, naming.Filter{}).await(host(1), host(2), host(3))
		}

		require.ErrorIs(t, drainFails(t, provider, "DrainWait (12s) has not passed"), context.DeadlineExceeded)
		began := time.Now()
		require.NoError(t, provider.Drain(bounded(t)))
		require.GreaterOrEqual(t, time.Since(began), 12*time.Second)
		for _, c := range callers {
			require.Equal(t, []string{"10.0.0.4:80"}, held(t, c, s))
		}
	})
}
