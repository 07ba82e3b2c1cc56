//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// openFiles lets a node accept 5,000 clients: one address may use a quarter of its limit.
	openFiles = 20_000
	// jvmWarmUp is the load that Nacos gets before each measurement, for its compiler.
	jvmWarmUp = 15 * time.Second
)

// measure runs the whole plan. A failed call at Rollcall and a process that exits are errors. A failed call at a peer
// only loses that run.
func measure(ctx context.Context, o options, progress io.Writer) (_ *results, err error) {
	if o.runs < 1 {
		return nil, fmt.Errorf("runs is %d: it must be at least 1", o.runs)
	}
	if o.rollcall, err = filepath.Abs(o.rollcall); err != nil {
		return nil, err
	}
	all, err := servers(o)
	if err != nil {
		return nil, err
	}
	if err := raiseOpenFiles(); err != nil {
		return nil, err
	}
	r := &results{
		Date: time.Now().UTC().Format(time.DateOnly), Machine: machine(), Runs: o.runs,
		Versions: make(map[string]string), Values: make(map[string]map[string][]float64),
	}
	for _, s := range all {
		defer s.stop()
		_, _ = fmt.Fprintf(progress, "waiting up to %v for %s at %s\n", startTime, s.name, s.addr)
		if err := s.start(ctx); err != nil {
			return nil, err
		}
		r.Versions[s.name] = s.version(ctx)
	}
	b := bench{binary: o.rollcall, results: r, progress: progress}
	for _, s := range all { // a server can be ready, and yet store no configuration
		if _, err := b.run(ctx, measurement{args: "config-start --connections 1"}, s); err != nil {
			return nil, fmt.Errorf("%w%s", err, s.output())
		}
	}
	for _, m := range plan() {
		if err := b.inTurns(ctx, m, m.participants(all)); err != nil {
			return nil, err
		}
	}
	return r, nil
}

func (m measurement) participants(all []*server) []*server {
	return slices.DeleteFunc(slices.Clone(all), func(s *server) bool {
		isVariant := s.name == unchecked || s.name == nacosNoDelay
		return isVariant && s.name != m.variant || m.fresh && s.program == ""
	})
}

// bench runs `rollcall bench`, and collects its results.
type bench struct {
	binary   string
	results  *results
	progress io.Writer
}

func (b bench) inTurns(ctx context.Context, m measurement, servers []*server) error {
	for _, s := range servers {
		if !m.fresh {
			b.warmUp(ctx, m, s)
		}
	}
	for run := 1; run <= b.results.Runs; run++ {
		_, _ = fmt.Fprintf(b.progress, "%s: run %d of %d\n", m.args, run, b.results.Runs)
		for _, s := range servers {
			if m.fresh {
				if err := s.start(ctx); err != nil {
					return err
				}
			}
			r, err := b.run(ctx, m, s)
			if s.hasExited() {
				return fmt.Errorf("%s at %s: %w%s", m.args, s.name, errExited, s.output())
			}
			if err != nil && (s.name == rollcall || s.name == unchecked || ctx.Err() != nil) {
				return fmt.Errorf("%w%s", err, s.output())
			}
			if err != nil {
				_, _ = fmt.Fprintln(b.progress, err)
			}
			b.results.add(m, s, r)
		}
	}
	return nil
}

// warmUp makes runs that are not measured, and may fail.
func (b bench) warmUp(ctx context.Context, m measurement, s *server) {
	for began := time.Now(); ; {
		_, err := b.run(ctx, m, s)
		if err != nil || s.name != nacos && s.name != nacosNoDelay || time.Since(began) > jvmWarmUp {
			return
		}
	}
}

func (b bench) run(ctx context.Context, m measurement, s *server) (*result, error) {
	args := append(strings.Fields("bench "+m.args), "--server", s.addr, "--quiet", "-o", "json")
	if s.cmd != nil {
		args = append(args, "--pid", strconv.Itoa(s.cmd.Process.Pid))
	}
	cmd := exec.CommandContext(ctx, b.binary, args...)
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = []string{}, &stderr
	out, err := cmd.Output()
	r := new(result)
	if err == nil {
		err = json.Unmarshal(out, r)
	}
	if err == nil && r.Calls == 0 {
		err = fmt.Errorf("no call ended within %g s", r.Seconds)
	}
	if err != nil {
		return nil, fmt.Errorf("%s at %s: %w: %s", m.args, s.name, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return r, nil
}

// add records a run; nil: it has failed.
func (r *results) add(m measurement, s *server, run *result) {
	for _, f := range m.figures {
		if f.needsProcess() && s.program == "" {
			continue
		}
		values := append([]float64{}, r.Values[f.label][s.name]...) // not nil, which means not measured
		if run != nil {
			rounded, _ := strconv.ParseFloat(strconv.FormatFloat(f.value(*run), 'g', 4, 64), 64)
			values = append(values, rounded)
		}
		if r.Values[f.label] == nil {
			r.Values[f.label] = make(map[string][]float64)
		}
		r.Values[f.label][s.name] = values
	}
}

// raiseOpenFiles sets the limit that the servers inherit.
func raiseOpenFiles() error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return err
	}
	if limit.Max < openFiles {
		return fmt.Errorf("the hard limit of open files is %d: 5,000 clients need %d; raise it with ulimit -n as root", limit.Max, openFiles)
	}
	limit.Cur = limit.Max
	return syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)
}

func machine() string {
	cpu := runtime.GOARCH
	info, _ := os.ReadFile("/proc/cpuinfo")
	if model := regexp.MustCompile(`model name\s*: (.*)`).FindSubmatch(info); model != nil {
		cpu = string(model[1])
	}
	return fmt.Sprintf("%d cores of %s", runtime.NumCPU(), cpu)
}
