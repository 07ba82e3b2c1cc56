package admission

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const smallNode = 512 << 20

// fill reserves a claim as often as it fits.
func fill(t *testing.T, b *Budget, c Claim) (held []*Reservation) {
	t.Helper()
	for {
		r, err := b.Reserve(t.Context(), c, nil)
		if err != nil {
			require.ErrorIs(t, err, ErrNoMemory)
			return held
		}
		held = append(held, r)
	}
}

func TestBudget_BoundsTheSum_AndEndsEachWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBudget(smallNode)
		began := time.Now()
		held := fill(t, b, Claim{Bytes: 2 << 20})
		require.Len(t, held, 4)
		require.Equal(t, RetryAfter, time.Since(began))

		time.AfterFunc(time.Second, held[0].Release)
		require.Len(t, fill(t, b, Claim{Bytes: 2 << 20}), 1)
		synctest.Wait() // a reservation belongs to one goroutine at a time
		held[0].Release()
		require.Empty(t, fill(t, b, Claim{Bytes: 2 << 20}), "a second release returns nothing")
		require.Len(t, fill(t, NewBudget(4*smallNode), Claim{Bytes: 2 << 20}), 17)
	})
}

func TestBudget_UploadsAndStrangersStarveNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBudget(smallNode)
		require.NotEmpty(t, fill(t, b, Claim{Bytes: 40 << 10, Stranger: true}))
		require.Len(t, fill(t, b, Claim{Bytes: 1 << 30, Upload: true}), 1, "the largest gets its turn, alone")
		require.NotEmpty(t, fill(t, b, Claim{Bytes: 2 << 20}), "a publication fits beside it")
		fill(t, b, Claim{Bytes: 40 << 10, Upload: true})
		require.NotEmpty(t, fill(t, b, Claim{Bytes: mediumBytes}))
	})
}

func TestBudget_ItsQueueIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBudget(smallNode)
		claim := Claim{Bytes: mediumBytes}
		fill(t, b, claim)
		for range b.medium.size / waiterBytes {
			go func() { _, _ = b.Reserve(t.Context(), claim, nil) }()
		}
		synctest.Wait()
		began := time.Now()
		require.Empty(t, fill(t, b, claim))
		require.Zero(t, time.Since(began))
	})
}

func TestReservation_IdleKeepsOnlyWhatALargeRequestHasDecoded(t *testing.T) {
	for size, kept := range map[int64]int64{mediumBytes: 0, 2 << 20: 6 << 20} {
		r, err := NewBudget(smallNode).Reserve(t.Context(), Claim{Bytes: size}, nil)
		require.NoError(t, err)
		r.Idle()
		require.True(t, r.pool.memory.TryAcquire(r.pool.size-kept))
		require.False(t, r.pool.memory.TryAcquire(1))
	}
}

func TestReservation_SenderKeepsThePaceWhileOthersWait(t *testing.T) {
	for name, c := range map[string]struct {
		bytes     int
		pause     time.Duration // before each read
		contended bool
		want      error
	}{
		"stalled":         {bytes: 1, pause: time.Minute, contended: true, want: ErrTooSlow},
		"trickling":       {bytes: 1 << 10, pause: paceTime / 3, contended: true, want: ErrTooSlow},
		"fast enough":     {bytes: PaceBytes / 2, pause: paceTime / 3, contended: true},
		"slow, but alone": {bytes: 1, pause: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := NewBudget(smallNode)
				upload := Claim{Bytes: 64 << 20}
				interrupted := make(chan struct{})
				r, err := b.Reserve(t.Context(), upload, func() { close(interrupted) })
				require.NoError(t, err)
				if c.contended {
					go func() { _, _ = b.Reserve(t.Context(), upload, nil) }()
				}
				for n := 0; n < 10 && err == nil; n++ {
					_, err = r.Receive(func() (int, error) {
						select {
						case <-interrupted:
							return 0, io.ErrClosedPipe
						case <-time.After(c.pause):
							return c.bytes, nil
						}
					})
				}
				require.ErrorIs(t, err, c.want)
			})
		})
	}
}
