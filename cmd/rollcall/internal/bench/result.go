package bench

import (
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Result is the result of a measurement. Times are in milliseconds.
type Result struct {
	Scenario string    `json:"scenario"`
	Servers  []string  `json:"servers"`
	Calls    int64     `json:"calls"`
	Errors   int64     `json:"errors"`
	Error    string    `json:"error,omitempty"` // one of the errors
	Seconds  float64   `json:"seconds"`
	Rate     float64   `json:"rate"` // calls per second, the median of all turns
	Times    []Time    `json:"times"`
	Limit    *Result   `json:"limit,omitempty"`  // the bare server
	Ratio    float64   `json:"ratio,omitempty"`  // rate relative to the bare server, or rate of the first server relative to this one
	Beside   []*Result `json:"beside,omitempty"` // the other servers
	Syncs    float64   `json:"syncs,omitempty"`  // disk syncs of 4 KB per second, for persistent writes
	CPU      float64   `json:"cpu,omitempty"`    // cores that the server used
	RSS      int64     `json:"rss,omitempty"`    // memory of the server at the end, in bytes

	CPURatio float64 `json:"cpuRatio,omitempty"` // scenario fanout: processor time relative to the bare server

	Pushes    int64 `json:"pushes,omitempty"`
	PushBytes int64 `json:"pushBytes,omitempty"` // mean size of the JSON of a push
	WireBytes int64 `json:"wireBytes,omitempty"` // mean size of a push on the network
}

// Time is the distribution of durations.
type Time struct {
	What string  `json:"what"`
	Mean float64 `json:"mean"`
	P50  float64 `json:"p50"`
	P90  float64 `json:"p90"`
	P99  float64 `json:"p99"`
	P999 float64 `json:"p999"`
	Max  float64 `json:"max"`
}

// histogram returns a histogram from 1 us to 2 minutes with three significant digits.
func histogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, (2 * time.Minute).Microseconds(), 3)
}

func record(h *hdrhistogram.Histogram, d time.Duration) {
	_ = h.RecordValue(min(max(1, d.Microseconds()), h.HighestTrackableValue())) // it is in range
}

func times(what string, h *hdrhistogram.Histogram) Time {
	ms := func(us int64) float64 { return float64(us) / 1000 }
	return Time{
		What: what, Mean: h.Mean() / 1000, P50: ms(h.ValueAtQuantile(50)), P90: ms(h.ValueAtQuantile(90)),
		P99: ms(h.ValueAtQuantile(99)), P999: ms(h.ValueAtQuantile(99.9)), Max: ms(h.Max()),
	}
}

// median returns the median, the upper one of two.
func median(values []float64) float64 {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}

// ratio returns a/b, and 0 for b = 0, because JSON has no infinity.
func ratio(a, b float64) float64 {
	if b == 0 {
		return 0
	}
	return a / b
}
