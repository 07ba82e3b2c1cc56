package registry

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestShenYu_BackendsHaveTimeToPublishTheirRoutes(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		require.NoError(t, f.RegisterAddress(t.Context(), service("shenyu.register.service.http"), host("10.0.0.1")))
		pass(400 * time.Millisecond)
		require.Empty(t, f.noticed())
		pass(time.Second)
		require.Len(t, f.noticed(), 1)
	})
}
