package soak

import (
	"encoding/csv"
	"io"
	"strconv"
	"time"
)

// quantity is something that each node uses.
type quantity struct {
	name   string
	metric string  // that reports it, or one of the constants below
	scale  float64 // from bytes, or a count, to the unit in the name
	// The tolerance is the larger one of slack, and of share of the earlier value.
	slack, share float64
}

// Quantities that no metric of a node reports.
const (
	folderBytes = "folder"
	// ownBytes leaves out mapped files. The kernel maps and drops the pages of the Raft log at its own pace, so
	// their sum drifts for half an hour and more between zero and the size of the file, which folderBytes covers.
	ownBytes = "own memory"
)

const megabyte = 1 << 20

func quantities() []quantity {
	return []quantity{
		{name: "live heap (MB)", metric: "go_gc_heap_live_bytes", scale: megabyte, slack: 1, share: 0.03},
		// It includes garbage and stacks.
		{name: "resident memory (MB)", metric: ownBytes, scale: megabyte, slack: 10, share: 0.1},
		// A node that becomes the leader needs some more of these two.
		{name: "goroutines", metric: "go_goroutines", scale: 1, slack: 20},
		{name: "open files", metric: "process_open_fds", scale: 1, slack: 10},
		{name: "data folder (MB)", metric: folderBytes, scale: megabyte, slack: 4, share: 0.05},
	}
}

// survivesRestart reports whether a new process continues with the value of the former one.
func (q quantity) survivesRestart() bool { return q.metric == folderBytes }

// point is one sample.
type point struct {
	at    time.Duration // since the start of the run
	value float64
}

// series has the samples of one quantity at one node, oldest first.
type series struct {
	quantity
	node      string
	restarted bool
	points    []point
}

// writeCSV writes a row for each sample.
func writeCSV(w io.Writer, all []*series) error {
	rows := [][]string{{"node", "series", "seconds", "value"}}
	for _, s := range all {
		for _, p := range s.points {
			rows = append(rows, []string{s.node, s.name, strconv.Itoa(int(p.at.Seconds())), strconv.FormatFloat(p.value, 'f', 2, 64)})
		}
	}
	return csv.NewWriter(w).WriteAll(rows)
}
