//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// openFiles lets a node accept 5,000 clients: one address may use a quarter of its limit.
	openFiles = 20_000
	// jvmWarmUp is the least load that Nacos gets before each measurement, for its compiler.
	jvmWarmUp = 15 * time.Second
	// startTries is how often a peer is started. New clusters of both sometimes never get ready.
	startTries = 5
)

// measure runs the whole plan. A failure at Rollcall is an error. A failure at a peer that has started only loses
// that run.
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
	t := turns{options: o, began: time.Now(), progress: progress, results: &results{
		Date: time.Now().UTC().Format(time.DateOnly), Machine: machine(), Runs: o.runs,
		Versions: make(map[string]string), Values: make(map[string]map[string][]float64),
	}}
	if err := t.check(ctx, all); err != nil {
		return nil, err
	}
	ofClusters := clusterPlan()
	if o.overload {
		ofClusters = t.scenes()
		err = reserveCPU(ctx, all)
	} else { // single nodes come first, because they show within a minute that a server cannot start
		err = t.ofNodes(ctx, all)
	}
	if err != nil {
		return nil, err
	}
	for run := 1; run <= o.runs; run++ {
		if err := t.ofClusters(ctx, all, run, ofClusters); err != nil {
			return nil, err
		}
	}
	return t.results, nil
}

// turns lets the servers take turns, and collects their results.
type turns struct {
	options
	began    time.Time
	results  *results
	progress io.Writer
}

func (t turns) say(format string, args ...any) {
	_, _ = fmt.Fprintf(t.progress, "%6s  %s\n", time.Since(t.began).Round(time.Second), fmt.Sprintf(format, args...))
}

// scenes returns the overload scenes, with those of [probePlan] if -only asks for them by name.
func (t turns) scenes() []measurement {
	if t.only != nil && strings.Contains(t.only.String(), "probed") {
		return slices.Concat(overloadPlan(), probePlan())
	}
	return overloadPlan()
}

// includes reports whether a server takes part in a measurement of so many nodes.
func (t turns) includes(m measurement, s *server, nodes int) bool {
	return slices.Contains(m.servers, s.name) && (s.program != "" || m.remote && len(s.addrs) == nodes) &&
		(t.only == nil || t.only.MatchString(m.at(s)))
}

// check finds the mistakes in the options that would otherwise show late, or not at all.
func (t turns) check(ctx context.Context, all []*server) error {
	var names []string
	matches, measurements := t.only == nil, plan()
	if t.overload {
		measurements = t.scenes()
	}
	for _, s := range all {
		for _, addr := range s.addrs {
			if err := nodeAt(addr).checkPeer(ctx); err != nil {
				return fmt.Errorf("%s is %q: %w", s.name, addr, err)
			}
		}
		for _, m := range measurements {
			if slices.Contains(m.servers, s.name) {
				names = append(names, m.at(s))
				matches = matches || t.only.MatchString(m.at(s))
			}
		}
	}
	if !matches {
		return fmt.Errorf("-only is %q: it must match one of\n  %s", t.only, strings.Join(names, "\n  "))
	}
	return nil
}

// ofNodes measures single nodes. They all run at once, since an idle node takes hardly any CPU time.
func (t turns) ofNodes(ctx context.Context, all []*server) error {
	var running []*cluster
	for _, s := range all {
		if !slices.ContainsFunc(nodePlan(), func(m measurement) bool { return t.includes(m, s, 1) }) {
			continue
		}
		c, err := t.start(ctx, s, 1)
		if err != nil {
			return err
		}
		defer c.stop()
		running = append(running, c)
	}
	for _, m := range nodePlan() {
		included := slices.DeleteFunc(slices.Clone(running), func(c *cluster) bool { return !t.includes(m, c.server, 1) })
		for _, c := range included {
			warmUp(ctx, m, c)
		}
		for range t.runs {
			for _, c := range included {
				values, err := m.run(ctx, c)
				if exited := c.exited(); exited != nil {
					return exited
				}
				if err := t.record(ctx, m, c.server, values, err); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// ofClusters makes one run of each measurement of clusters. The servers alternate, so that a change in the speed of
// the machine affects them alike, and each measurement gets new processes. Only Nacos makes all measurements in one
// turn, since its start and its compiler take longer than they do.
func (t turns) ofClusters(ctx context.Context, all []*server, run int, measurements []measurement) error {
	for _, m := range measurements {
		for _, s := range all {
			if s.jvm {
				continue
			}
			if err := t.ofCluster(ctx, s, run, m); err != nil {
				return err
			}
		}
	}
	for _, s := range all {
		if !s.jvm {
			continue
		}
		if err := t.ofCluster(ctx, s, run, measurements...); err != nil {
			return err
		}
	}
	return nil
}

// ofCluster is one turn of a server, while no other one runs. A failure makes it start new processes.
func (t turns) ofCluster(ctx context.Context, s *server, run int, measurements ...measurement) error {
	var c *cluster
	defer func() { c.stop() }()
	for _, m := range measurements {
		if !t.includes(m, s, clusterSize) || run > t.results.runs(m, s.name) {
			continue
		}
		if m.probed {
			s = s.probing()
		}
		if c == nil {
			var err error
			if c, err = t.start(ctx, s, clusterSize); err != nil { // a wrong file or a taken port is no result of the server
				return err
			}
		}
		if s.jvm && !m.cold && !m.breaks {
			warmUp(ctx, m, c)
		}
		values, err := m.run(ctx, c)
		if exited := c.exited(); exited != nil {
			values, err = nil, exited
		}
		if err != nil || m.breaks {
			c.stop()
			c = nil
		}
		if err := t.record(ctx, m, s, values, err); err != nil {
			return err
		}
	}
	return nil
}

func (t turns) start(ctx context.Context, s *server, nodes int) (*cluster, error) {
	if s.jvm {
		t.say("waiting up to %v for %s", s.startTime(), s.name)
	}
	c, err := startCluster(ctx, s, nodes, t.rollcall)
	for try := 1; errors.Is(err, errTimeLimit) && try < startTries && s.isPeer() && s.program != ""; try++ {
		t.say("%v; starting it again", err)
		c, err = startCluster(ctx, s, nodes, t.rollcall)
	}
	if err != nil {
		return nil, err
	}
	if s.jvm {
		t.say("%s is ready", s.name)
	}
	t.results.Versions[s.name] = c.version(ctx)
	return c, nil
}

// record adds a run to the results, or returns its failure if that ends the comparison.
func (t turns) record(ctx context.Context, m measurement, s *server, values []float64, failure error) error {
	if failure != nil && (!s.isPeer() || ctx.Err() != nil) {
		return fmt.Errorf("%s at %s: %w", m.name, s.name, failure)
	}
	if failure != nil {
		t.say("%s at %s failed: %v", m.name, s.name, failure)
	}
	for n, v := range values {
		if f := m.figures[n]; s.gives(f) {
			t.say("%s at %s: %s", f.label, s.name, amount(v, f.unit))
		}
	}
	t.results.add(m, s, values)
	return nil
}

// warmUp makes runs that are not measured, and may fail.
func warmUp(ctx context.Context, m measurement, c *cluster) {
	for began := time.Now(); ; {
		if _, err := m.run(ctx, c); err != nil || !c.jvm || time.Since(began) > jvmWarmUp {
			return
		}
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
		cpu = strings.NewReplacer("(R)", "", "(TM)", "", " Processor", "").Replace(string(model[1]))
	}
	return fmt.Sprintf("%d cores of %s", runtime.NumCPU(), cpu)
}
