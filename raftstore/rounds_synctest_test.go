package raftstore

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRounds_LateCallersShareTheNextRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var requests uint64
		r := newRounds(func() (uint64, error) {
			requests++
			time.Sleep(time.Second)
			return requests, nil
		}, t.Context().Done())
		go r.run()
		firstCh, lateCh := make(chan result), make(chan result)
		call := func(resultCh chan result) {
			index, err := r.join(t.Context())
			resultCh <- result{index, err}
		}
		began := time.Now()
		go call(firstCh)
		synctest.Wait()
		for range 100 {
			go call(lateCh)
		}
		require.Equal(t, result{index: 1}, <-firstCh)
		for range 100 {
			require.Equal(t, result{index: 2}, <-lateCh)
		}
		require.Equal(t, 2*time.Second, time.Since(began), "no pause after a single caller")
	})
}
