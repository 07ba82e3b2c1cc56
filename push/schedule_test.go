package push

import (
	"container/heap"
	"slices"
	"testing"
	"testing/quick"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMergeHeap_OrdersByDue(t *testing.T) {
	require.NoError(t, quick.Check(func(dues []int16) bool {
		var h mergeHeap
		for _, d := range dues {
			x := &topic{}
			x.pacing.budget.paidAt = time.UnixMilli(int64(d))
			heap.Push(&h, x)
		}
		var got []int16
		for h.Len() > 0 {
			got = append(got, int16(heap.Pop(&h).(*topic).pacing.budget.paidAt.UnixMilli()))
		}
		return slices.Equal(got, slices.Sorted(slices.Values(dues)))
	}, nil))
}

// Compares fifo with a slice while many entries are added and removed.
func TestFifo_AgreesWithASlice(t *testing.T) {
	require.NoError(t, quick.Check(func(steps []uint16) bool {
		var q fifo
		var plain []uint64
		seq, now := uint64(0), time.UnixMilli(0)
		for _, step := range steps {
			for range step % 700 {
				seq++
				if first := q.push(entry{at: now.Add(10 * time.Millisecond), timer: timer{seq: seq}}); first != (len(plain) == 0) {
					return false
				}
				plain = append(plain, seq)
			}
			if step%3 == 0 {
				continue
			}
			now = now.Add(time.Duration(step%20) * time.Millisecond)
			var next time.Time
			for _, e := range q.take(now, &next) {
				if len(plain) == 0 || e.seq != plain[0] || e.at.After(now) {
					return false
				}
				plain = plain[1:]
			}
			if (len(plain) > 0) == next.IsZero() || len(plain) > 0 && !next.After(now) {
				return false
			}
		}
		return true
	}, &quick.Config{MaxCount: 50}))
}

func TestFifo_KeepsTheEarlierNext(t *testing.T) {
	var q fifo
	q.push(entry{at: time.UnixMilli(20)})
	next := time.UnixMilli(10)
	require.Empty(t, q.take(time.UnixMilli(5), &next))
	require.Equal(t, time.UnixMilli(10), next)
	next = time.UnixMilli(30)
	require.Empty(t, q.take(time.UnixMilli(5), &next))
	require.Equal(t, time.UnixMilli(20), next)
	require.Len(t, q.take(time.UnixMilli(20), &next), 1, "due at its time")
}
