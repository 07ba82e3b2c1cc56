//go:build linux

package main

import (
	"context"
	"errors"
	"math"
	"sync"
	"syscall"
	"time"
)

const (
	sceneLimit   = 3 * time.Minute
	blackoutTime = 2 * time.Second
)

// scene is an event that hits a crowd.
type scene struct {
	size    int
	starved bool
	probed  bool                                  // see crowd.probed
	delay   time.Duration                         // see crowd.delay
	failure func(context.Context, *cluster) error // nil: the crowd starts
	verify  func(context.Context) error           // runs after the measurement, while the crowd still does; may be nil
}

// sceneFigures returns the figures of each scene, in the order of its values.
func sceneFigures() []figure {
	return []figure{
		{"until all lists are right", "s"},
		{"short lists", count},
		{"failed requests", count},
		{"connections timed out", count},
		{"longest time without a publication", "s"},
		{"elections", count},
		{"CPU time of the nodes", "s"},
		{"memory", "MB"},
		{"CPU time of the clients", "s"},
	}
}

func overloadServers() []string { return []string{rollcall, previous, rnacos, nacos} }

func (s scene) measurement(name string) measurement {
	m := measurement{table: "overload", name: name, servers: overloadServers(), run: s.run, breaks: true}
	for _, f := range sceneFigures() {
		m.figures = append(m.figures, figure{name + ": " + f.label, f.unit})
	}
	return m
}

// overloadPlan returns the measurements in which three nodes share one CPU.
func overloadPlan() []measurement {
	of := func(name string, s scene) measurement { return s.measurement(name) }
	return []measurement{
		of("start of 1,500", scene{size: 1500}),
		of("start of 3,000", scene{size: 3000}),
		of("start of 6,000", scene{size: 6000}),
		of("start of 1,500, starved", scene{size: 1500, starved: true}),
		of("follower killed with 1,500, starved", scene{size: 1500, starved: true, failure: killFollower}),
		of("blackout with 1,500", scene{size: 1500, failure: blackout}),
		of("blackout with 3,000", scene{size: 3000, failure: blackout}),
		of("blackout with 1,500, starved", scene{size: 1500, starved: true, failure: blackout}),
		of("blackout with 1,500, slow clients", scene{size: 1500, delay: 40 * time.Second, failure: blackout}),
		{table: "flood", name: "flood", servers: overloadServers(), run: flood, breaks: true, figures: []figure{
			{"flood: push of another service, p50", "ms"},
		}},
	}
}

func (s scene) run(ctx context.Context, c *cluster) ([]float64, error) {
	apps := newCrowd(c.nodes, s.size)
	apps.delay, apps.probed = s.delay, s.probed
	defer apps.running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := s.prepare(ctx, c, apps); err != nil {
		return nil, err
	}
	before, err := readCounters(ctx, c, apps)
	if err != nil {
		return nil, err
	}
	if s.failure == nil {
		apps.start(ctx)
	} else if err := s.failure(ctx, c); err != nil {
		return nil, err
	}
	began, stopPublishing := time.Now(), keepPublishing(ctx, c)
	unfinished := errors.Join(pause(ctx, time.Second), await(ctx, sceneLimit, apps.right)) // clients must notice the failure
	took, gap := time.Since(began).Seconds(), stopPublishing()
	if unfinished != nil {
		took = math.NaN()
	}
	after, err := readCounters(ctx, c, apps)
	if err != nil {
		return nil, err
	}
	if after.revived > before.revived {
		return nil, errors.New("an instance is listed again that had deregistered")
	}
	if s.verify != nil && unfinished == nil {
		unfinished = s.verify(ctx)
	}
	return []float64{
		took, float64(after.shortLists - before.shortLists), float64(after.failedRequests - before.failedRequests),
		float64(after.failedConnections - before.failedConnections), gap.Seconds(), float64(after.term - before.term),
		(after.nodeCPU - before.nodeCPU).Seconds(), after.megabytes, (after.clientCPU - before.clientCPU).Seconds(),
	}, unfinished
}

// prepare brings about the state before the event.
func (s scene) prepare(ctx context.Context, c *cluster, apps *crowd) error {
	if s.failure != nil {
		retiring, err := c.nodes[0].connect()
		if err != nil {
			return err
		}
		defer retiring.Close()
		apps.start(ctx)
		service, ip := apps.services[0], memberIP(0, retiredMember)
		if err := errors.Join(await(ctx, sceneLimit, apps.right), retiring.register(service, ip), pause(ctx, time.Second),
			retiring.deregister(service, ip), pause(ctx, 2*time.Second), await(ctx, sceneLimit, apps.right)); err != nil {
			return err
		}
	}
	if s.starved {
		return c.starve(ctx)
	}
	return nil
}

func killFollower(ctx context.Context, c *cluster) error {
	_, followers, err := c.roles(ctx)
	if err != nil {
		return err
	}
	return followers[0].process.fail(syscall.SIGKILL)
}

func blackout(ctx context.Context, c *cluster) error {
	for _, n := range c.nodes {
		if err := n.process.fail(syscall.SIGKILL); err != nil {
			return err
		}
	}
	if err := pause(ctx, blackoutTime); err != nil {
		return err
	}
	for k, n := range c.nodes {
		<-n.process.exitedCh
		used, _, err := n.process.usage()
		if err := errors.Join(err, c.startNode(context.WithoutCancel(ctx), k)); err != nil { // it outlives the scene
			return err
		}
		c.earlierCPU += used
	}
	return nil
}

// counters are read before and after a scene.
type counters struct {
	shortLists, revived, failedRequests, failedConnections, term int64

	nodeCPU, clientCPU time.Duration
	megabytes          float64
}

func readCounters(ctx context.Context, c *cluster, apps *crowd) (now counters, err error) {
	now.shortLists, now.revived = apps.shortLists.Load(), apps.revived.Load()
	now.failedRequests, now.failedConnections = apps.failedRequests.Load(), apps.failedConnections.Load()
	if now.nodeCPU, now.megabytes, err = c.usage(); err != nil {
		return now, err
	}
	if now.clientCPU, err = ownCPU(); err != nil {
		return now, err
	}
	now.term, err = c.term(ctx, c.survivor())
	return now, err
}

// keepPublishing publishes a configuration four times a second. stop returns the longest time without a success.
func keepPublishing(ctx context.Context, c *cluster) (stop func() time.Duration) {
	ctx, cancel := context.WithCancel(ctx)
	var (
		calls   sync.WaitGroup
		mu      sync.Mutex
		longest time.Duration
	)
	last, at := time.Now(), c.survivor()
	endGap := func() {
		mu.Lock()
		defer mu.Unlock()
		longest, last = max(longest, time.Since(last)), time.Now()
	}
	calls.Go(func() {
		for ; ctx.Err() == nil; _ = pause(ctx, time.Second/4) {
			calls.Go(func() {
				if at.publish(ctx, uniqueName("probe")) == nil {
					endGap()
				}
			})
		}
	})
	return func() time.Duration {
		endGap()
		cancel()
		calls.Wait()
		return longest
	}
}
