package push

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

func TestFanOut_MaxLimitsThePause(t *testing.T) {
	bubble(t, func(t *testing.T, e *Engine, r *registry, _ *prometheus.Registry) {
		e.cfg.Max = maxRest / 2
		c := subscribed(t, e, e.GRPC(), service("a"), accept)
		crowd(e, service("a"), 4000)
		churn(e, r, 100, 15*ms, service("a"))
		pass(time.Second)
		got := c.take()
		require.InEpsilon(t, e.cfg.Max, got[len(got)-1].at-got[len(got)-2].at, 0.1)
	})
}
