package soak

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

const (
	fillTime        = 10 * time.Minute // within which the bounded stores must be full
	restartInterval = 5 * time.Minute
)

func TestSoak(t *testing.T) {
	setting, dir := os.Getenv("ROLLCALL_TEST_SOAK"), os.Getenv("ROLLCALL_TEST_SOAK_DIR")
	if setting == "" {
		t.Skip("SKIP: make soak runs this test")
	}
	length, err := time.ParseDuration(setting)
	require.True(t, err == nil && length >= shortest, "SOAK is %q: it must be a duration of at least %s, such as 80m", setting, shortest)
	require.NoError(t, os.MkdirAll(dir, 0o755), "ROLLCALL_TEST_SOAK_DIR")
	t.Cleanup(integration.RemoveBinary)
	interrupted, release := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
	defer release()

	r := &run{t: t, judged: judged(length)}
	t.Cleanup(r.judge) // after that of the cluster, which would bury the result under the logs of the nodes
	r.cluster = startCluster(t)
	require.NoError(t, round(r.cluster.publishBallast).once(interrupted))
	require.NoError(t, round(r.cluster.removeFirst).once(interrupted))
	require.ErrorContains(t, historyFull(interrupted, r.cluster.nodes[0]), "99", "the check must see the mark")
	r.parts, r.recorder, r.start = r.cluster.mix(), newRecorder(dir, r.cluster.nodes), time.Now()
	ctx, stop := context.WithTimeout(interrupted, length)
	defer stop()
	var load sync.WaitGroup
	for _, p := range r.parts {
		load.Go(func() { p.run(ctx, r.start) })
	}
	for _, job := range []func(context.Context) error{r.fill, r.restart} {
		load.Go(func() {
			if err := job(ctx); err != nil && ctx.Err() == nil {
				t.Error(err)
				stop()
			}
		})
	}
	r.observe(ctx)
	r.complete = errors.Is(ctx.Err(), context.DeadlineExceeded)
	release() // a second Ctrl-C ends the process
	load.Wait()
	for _, n := range r.cluster.nodes {
		r.report(r.recorder.write(n.name+".log", []byte(n.Logs())))
	}
	t.Logf("chart, samples, profiles and logs are in %s", dir)
}

// run is a soak in progress.
type run struct {
	t        *testing.T
	cluster  *cluster
	parts    []*part
	recorder *recorder
	judged   period
	start    time.Time
	complete bool // it has lasted its whole time
}

func (r *run) elapsed() time.Duration { return time.Since(r.start).Round(time.Second) }

// report fails the test, and lets it continue.
func (r *run) report(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Error(err)
	}
}

// fill fills the bounded stores at the start of the warm-up.
func (r *run) fill(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, fillTime)
	defer cancel()
	for _, group := range r.cluster.stores() {
		var filling sync.WaitGroup
		errs := make([]error, len(group))
		for k, s := range group {
			filling.Go(func() {
				if errs[k] = s.fill(ctx, r.cluster.nodes[0]); errs[k] == nil {
					r.t.Logf("%s: full: %s", r.elapsed(), s.name)
				}
			})
		}
		filling.Wait()
		if err := errors.Join(errs...); err != nil {
			return fmt.Errorf("a store is not full after %s, and would look like a leak; use an idle machine: %w", fillTime, err)
		}
	}
	return nil
}

// restart restarts the last node until the context ends.
func (r *run) restart(ctx context.Context) error {
	n := r.cluster.nodes[2]
	for kill := false; pause(ctx, restartInterval); kill = !kill {
		if err := n.restart(kill); err != nil {
			return fmt.Errorf("restart %s: %w", n.name, err)
		}
		r.t.Logf("%s: %s is back after %s", r.elapsed(), n.name, map[bool]string{false: "SIGTERM", true: "SIGKILL"}[kill])
	}
	return nil
}

// observe takes samples and profiles until the context ends. It saves the samples each minute.
func (r *run) observe(ctx context.Context) {
	warm, nextReport := false, time.Minute
	for pause(ctx, sampleInterval) {
		at := r.elapsed()
		r.recorder.sample(at)
		if !warm && at >= r.judged.from {
			warm = true
			r.saveProfiles("warm")
		}
		if at >= nextReport {
			nextReport += time.Minute
			r.printProgress()
			r.report(r.recorder.save(r.judged))
		}
	}
	r.report(r.recorder.save(r.judged))
	r.saveProfiles("end")
}

func (r *run) saveProfiles(moment string) {
	for _, n := range r.cluster.nodes {
		if !n.restarted {
			r.report(r.recorder.saveProfiles(n, moment))
		}
	}
}

func (r *run) printProgress() {
	var succeeded, failed int
	for _, p := range r.parts {
		s, f := p.counts()
		succeeded, failed = succeeded+s, failed+f
	}
	r.t.Logf("%s: %d rounds, %d failed; %s", r.elapsed(), succeeded+failed, failed, r.recorder.latest())
}

// judge fails the test for each part that has not worked, and each series that has grown.
func (r *run) judge() {
	for _, p := range r.parts {
		r.t.Logf("%s: %d rounds have succeeded, %d have failed", p.name, len(p.succeeded), p.failed)
		if p.lastErr != nil {
			r.t.Logf("%s: the last failure: %v", p.name, p.lastErr)
		}
	}
	if !r.complete {
		r.t.Error("the run has ended before its time, and is not judged")
		return
	}
	for _, p := range r.parts {
		if err := judgeRounds(r.judged, p.interval, p.succeeded); err != nil {
			r.t.Errorf("%s: %v", p.name, err)
		}
	}
	for _, s := range r.recorder.series {
		if figures, err := s.judge(r.judged); err != nil {
			r.t.Error(err)
		} else {
			r.t.Log(figures)
		}
	}
}
