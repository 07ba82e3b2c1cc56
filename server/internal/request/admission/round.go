package admission

import (
	"runtime"
	"time"
)

const (
	// roundCost is the work of a round for one CPU, in requests: about two milliseconds.
	roundCost = 16
	// maxRound is the duration beyond which rounds shrink. It must exceed the 10 ms in which a busy process polls its
	// sockets, because less work cannot shorten those.
	maxRound = 20 * time.Millisecond
)

// nextRoundSize returns the work to admit after a round of a size that took some time. It at most doubles the size,
// and stays between the work for one CPU and that for all.
func nextRoundSize(size int, took time.Duration) int {
	fitting := int(time.Duration(size) * maxRound / max(took, maxRound/2))
	return min(max(fitting, roundCost), roundCost*runtime.GOMAXPROCS(0))
}
