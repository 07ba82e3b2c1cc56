package drain

import (
	"context"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/naming"
	"rollcall/server/internal/request/panics"
	"rollcall/server/internal/service/checks"
)

// reprobeAfter is the shortest time between two probes of an instance by one wait, which has many more rounds.
const reprobeAfter = 500 * time.Millisecond

const (
	startFix   = "check that the process runs, and registers this address"
	releaseFix = "see the log of the process, or deploy the previous release"
)

// proof is what an instance has shown.
type proof struct {
	runs     bool // its client has given a sign of life
	check    checks.Finding
	probedAt time.Time
}

func (p *proof) passes() bool {
	return p.check.Kind == checks.FoundPassing || p.check.Kind == checks.FoundUnchecked
}

// proofs has what instances have shown since a time.
type proofs struct {
	instances Instances
	since     time.Time
	all       map[serviceInstance]*proof
}

func newProofs(instances Instances) *proofs {
	return &proofs{instances: instances, since: time.Now(), all: make(map[serviceInstance]*proof)}
}

func (ps *proofs) of(i item) *proof {
	k := serviceInstance{i.service, i.key()}
	if ps.all[k] == nil {
		ps.all[k] = new(proof)
	}
	return ps.all[k]
}

// sort collects the missing evidence once. It returns the items that have passed their check, and have given a sign
// of life if they need one. The obstacles describe the others.
func (ps *proofs) sort(
	ctx context.Context, items []item, needsSign func(item) bool,
) (proven []item, obstacles []api.Obstacle) {
	questions, _ := panics.NewGroup(ctx, maxWriters)
	for _, i := range items {
		p := ps.of(i)
		questions.Go(func() error {
			ps.collect(ctx, i, p, needsSign(i))
			return nil
		})
	}
	_ = questions.Wait() // none returns an error

	var failing, silent []item
	for _, i := range items {
		switch p := ps.of(i); {
		case !p.passes():
			failing = append(failing, i)
		case needsSign(i) && !p.runs:
			silent = append(silent, i)
		default:
			proven = append(proven, i)
		}
	}
	if len(failing) > 0 {
		text := message.New("back.failing", "instances", instanceList(failing), "detail", ps.lastResult(failing))
		obstacles = append(obstacles, message.Obstacle(text, releaseFix))
	}
	if len(silent) > 0 {
		text := message.New("back.silent", "instances", instanceList(silent))
		obstacles = append(obstacles, message.Obstacle(text, startFix))
	}
	return proven, obstacles
}

func (ps *proofs) collect(ctx context.Context, i item, p *proof, needsSign bool) {
	// A starting process is newer than the one that may have passed.
	outdated := i.Health.Cause == api.HealthStarting
	if (outdated || !p.passes()) && time.Since(p.probedAt) >= reprobeAfter {
		p.probedAt = time.Now()
		p.check = ps.instances.Examine(ctx, i.service, i.key())
	}
	if needsSign && p.passes() && !p.runs {
		p.runs = ps.instances.Runs(ctx, i.service, *i.Instance, ps.since)
	}
}

// lastResult returns why the first item that the caller may read has not passed.
func (ps *proofs) lastResult(failing []item) string {
	if n := slices.IndexFunc(failing, func(i item) bool { return !i.hidden }); n >= 0 {
		return ps.of(failing[n]).check.Text
	}
	return ""
}

// describe says what was verified about some proven items, and claims no more.
func (ps *proofs) describe(items []item, watched time.Duration) *api.Message {
	var duration any = ""
	if watched > 0 {
		duration = watched
	}
	passed := len(where(items, func(i item) bool { return ps.of(i).check.Kind == checks.FoundPassing }))
	hasCheck := func(i item) bool { return i.Health.Check != "" && i.Health.Check != naming.CheckNone }
	switch {
	case passed == len(items):
		return message.New("back.checked", "duration", duration)
	case passed > 0:
		return message.New("back.partly-checked", "duration", duration)
	case slices.ContainsFunc(items, hasCheck):
		return message.New("back.unjudged", "duration", duration)
	}
	return message.New("back.unchecked", "duration", duration)
}
