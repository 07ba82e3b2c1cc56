package bench

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDeployment_MergedChangesHaveTheirOwnAges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &deployment{
			start: time.Now().Add(-5 * time.Second), pace: time.Second, publishers: 2, first: 2, last: 4, missing: 3,
			ages: histogram(), doneCh: make(chan struct{}),
		}
		pushed := d.subscriber()
		for range 2 {
			pushed([]byte(`[{"weight":4.0},{"weight":5.0}]`))
		}
		<-d.doneCh
		require.EqualValues(t, 3, d.ages.TotalCount(), "without the warm-up and the repeat")
		require.InEpsilon(t, 2000, times("", d.ages).Mean, 0.01)
	})
}

func TestRollout_CountsCompressedPushes(t *testing.T) {
	t.Parallel()
	cfg := short(node(t), "rollout")
	cfg.Instances = 50
	r := run(t, cfg)
	require.Greater(t, r.PushBytes, int64(10_000))
	require.Less(t, r.WireBytes, r.PushBytes/3)
}
