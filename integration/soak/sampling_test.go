package soak

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"rollcall/integration"
)

const sampleInterval = 10 * time.Second

// recorder takes the samples of all nodes, and writes files into a folder.
type recorder struct {
	dir    string
	series []*series
	of     map[*series]*node
}

func newRecorder(dir string, nodes []*node) *recorder {
	r := &recorder{dir: dir, of: make(map[*series]*node)}
	for _, n := range nodes {
		for _, q := range quantities() {
			s := &series{quantity: q, node: n.name, restarted: n.restarted}
			r.series, r.of[s] = append(r.series, s), n
		}
	}
	return r
}

// sample adds a point to each series, and skips nodes that do not answer. A series with too few points fails the run.
func (r *recorder) sample(at time.Duration) {
	pages := make(map[*node]metrics)
	for _, s := range r.series {
		n := r.of[s]
		if _, asked := pages[n]; !asked {
			if !n.restarted {
				n.collectGarbage()
			}
			pages[n], _ = n.metrics()
		}
		if value, err := n.measure(s.metric, pages[n]); err == nil {
			s.points = append(s.points, point{at, value / s.scale})
		}
	}
}

// measure returns the present value of a quantity.
func (n *node) measure(metric string, page metrics) (float64, error) {
	switch metric {
	case folderBytes:
		return diskUsage(n.DataDir()), nil
	case ownBytes:
		pid, err := n.PID()
		if err != nil {
			return 0, err
		}
		return ownMemory(pid)
	}
	return page.value(metric)
}

// latest returns the newest values of all series in one line.
func (r *recorder) latest() string {
	var parts []string
	for _, q := range quantities() {
		text := q.name
		for _, s := range r.series {
			if s.quantity == q && len(s.points) > 0 {
				text += fmt.Sprintf(" %.4g", s.points[len(s.points)-1].value)
			}
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}

// save replaces the files with the samples and the chart.
func (r *recorder) save(p period) error {
	var samples, chart bytes.Buffer
	return errors.Join(
		writeCSV(&samples, r.series), r.write("samples.csv", samples.Bytes()),
		writeChart(&chart, r.series, p), r.write("chart.svg", chart.Bytes()))
}

// saveProfiles writes the profiles of a node's heap and goroutines.
func (r *recorder) saveProfiles(n *node, moment string) error {
	n.collectGarbage()
	var errs []error
	for _, kind := range []string{"heap", "goroutine"} {
		profile, err := n.profile(kind)
		if err == nil {
			err = r.write(n.name+"-"+kind+"-"+moment+".pprof", profile)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (r *recorder) write(name string, content []byte) error {
	return os.WriteFile(filepath.Join(r.dir, name), content, 0o644)
}

// collectGarbage makes the live heap comparable. The node's own collections fall into its bursts of work,
// and only a second one empties the pools of buffers, which hold several megabytes.
func (n *node) collectGarbage() {
	for range 2 {
		_, _ = n.profile("heap") // the next call to the node reports a failure
	}
}

// profile downloads a profile. Before that of the heap, the node collects its garbage.
func (n *node) profile(kind string) ([]byte, error) {
	url := "http://" + profileAddr(n.Node) + "/debug/pprof/" + kind + "?gc=1"
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s: %s", url, response.Status)
	}
	return io.ReadAll(response.Body)
}

// metrics is the text of /metrics.
type metrics string

func (n *node) metrics() (metrics, error) {
	page, err := n.call(http.MethodGet, "/metrics", nil)
	return metrics(page), err
}

func (n *node) metric(name string) (float64, error) {
	page, err := n.metrics()
	if err != nil {
		return 0, err
	}
	return page.value(name)
}

// value returns a metric without labels.
func (m metrics) value(name string) (float64, error) {
	_, rest, found := strings.Cut(string(m), "\n"+name+" ")
	if !found {
		return 0, fmt.Errorf("no metric %s", name)
	}
	text, _, _ := strings.Cut(rest, "\n")
	return strconv.ParseFloat(text, 64)
}

// ownMemory returns the resident bytes of a process that belong to no file.
func ownMemory(pid int) (float64, error) {
	bytes, err := integration.PrivateMemory(pid)
	return float64(bytes), err
}

// diskUsage returns the bytes that a folder occupies, as du does. The length of the Raft log would
// rise in steps of 16 MB, ahead of its content.
func diskUsage(dir string) (sum float64) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		var file syscall.Stat_t
		if syscall.Lstat(path, &file) == nil { // files come and go
			sum += float64(file.Blocks) * 512
		}
		return nil
	})
	return sum
}
