package nacosimport

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"rollcall/internal/admin"
	"rollcall/internal/problem"
	"rollcall/internal/system/pause"
	"rollcall/naming"
)

const (
	followPause  = time.Second // after a poll without a new content; doubles after each failure
	longestPause = 30 * time.Second
	listPause    = 2 * time.Second // least time between two lists
	listRest     = 10              // to list thousands keeps Nacos busy, so rest this many times as long, up to longestPause
	maxDenials   = 3               // in a row; Nacos refuses valid users for moments while it starts

	herePause  = 5 * time.Second  // longest time between two lists here
	betaPause  = 30 * time.Second // between two reads of a gray release, whose end changes no checksum
	maxRereads = 3                // of an unchanged content, before it is left to the lists
)

// Follower copies the changes of a Nacos server. Long polls find changes at once. Lists find new
// configurations, and all changes if the server has no long polls.
type Follower struct {
	*Importer
	nextList time.Time
	reviewed time.Time // nextList at the last review
	betasAt  time.Time // when the gray releases were last read
	noPolls  bool
}

// Follower returns a follower for the time after the first round. From then on the importer reports each copy.
// The importer must have Mirrors set.
func (i *Importer) Follower() *Follower {
	i.verbose = true
	return &Follower{Importer: i, nextList: time.Now().Add(listPause), betasAt: time.Now()}
}

// ListPause returns the time to wait after a list that took the given time.
func ListPause(took time.Duration) time.Duration {
	return max(listPause, took, min(listRest*took, longestPause))
}

// Follow copies changes until the context ends. It fails if a server keeps refusing the login, and with
// [ErrNeedsApproval].
func (i *Importer) Follow(ctx context.Context) error {
	f := i.Follower()
	failures, denials := 0, 0
	for {
		err := f.Round(ctx)
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the user has stopped the command
		case err == nil:
			if failures > 0 {
				i.note("changes are copied again")
			}
			failures, denials = 0, 0
			continue
		case errors.Is(err, ErrNeedsApproval):
			return err
		case errors.Is(err, admin.ErrNotAllowed):
			denials++
			if denials == maxDenials {
				return err
			}
		}
		wait := min(followPause<<min(failures, 5), longestPause)
		failures++
		i.note("try again in %v: %v", wait, err)
		pause.For(ctx, wait)
	}
}

// Round waits for changes, at most until the next list is due, and copies them.
func (f *Follower) Round(ctx context.Context) error {
	err := f.round(ctx)
	if err != nil {
		f.nextList = time.Time{} // a list finds all that was missed
	}
	return err
}

func (f *Follower) round(ctx context.Context) error {
	began := time.Now()
	if !began.Before(f.nextList) {
		keys, err := f.Outdated(ctx)
		if err != nil {
			return err
		}
		f.nextList = time.Now().Add(ListPause(time.Since(began)))
		if err := f.CopyAll(ctx, keys); err != nil {
			return err
		}
		return f.reviewBetas(ctx)
	}
	if !began.Before(f.due()) {
		if err := f.listHere(ctx); err != nil {
			return err
		}
		unchanged := func(k naming.ServiceKey) bool { return !f.changedHere(k) || f.leftToLists(k) }
		return f.CopyAll(ctx, slices.DeleteFunc(slices.Collect(maps.Keys(f.known)), unchanged))
	}
	before, keys := f.changes, f.poll(ctx)
	if len(keys) > 1 && 2*len(keys) > len(f.known) { // a list tells whether Nacos has lost them
		changed, err := f.Outdated(ctx)
		if err != nil {
			return err
		}
		keys = changed
	}
	if err := f.CopyAll(ctx, keys); err != nil {
		return err
	}
	if f.changes == before { // Nacos answers at once while its cache differs from its database
		pause.For(ctx, min(followPause, time.Until(f.due())))
	}
	return nil
}

// leftToLists reports whether a configuration is copied only after a list. Only a list tells whether a server or an
// agent is still published, and finds the parts of a new version before its index.
func (f *Follower) leftToLists(k naming.ServiceKey) bool { return f.from.IsPart(k) || f.skips(k) }

// due returns the time of the next list at either side.
func (f *Follower) due() time.Time {
	return slices.MinFunc([]time.Time{f.nextList, f.listedHereAt.Add(herePause)}, time.Time.Compare)
}

// poll waits for changes until the next list is due. After a failure it leaves them to that list.
func (f *Follower) poll(ctx context.Context) []naming.ServiceKey {
	ctx, cancel := context.WithDeadline(ctx, f.due())
	defer cancel()
	sums := make(map[naming.ServiceKey]string, len(f.known))
	for k, c := range f.known {
		// One name that Nacos refuses would fail the whole poll.
		refused := c.fault != "" && !c.conflict
		if !refused && c.rereads < maxRereads && !f.leftToLists(k) {
			sums[k] = c.sum
		}
	}
	keys, err := f.from.Changed(ctx, sums)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil && !f.noPolls {
		line := "changes are found by comparing lists while long polls fail: " + err.Error()
		if errors.Is(err, errors.ErrUnsupported) {
			line = "Nacos has no long polls: changes are found by comparing lists"
		}
		if f.Log != nil {
			problem.Passing(f.Log, "long polls fail", "err", line)
		} else {
			f.note("%s", line)
		}
	}
	f.noPolls = err != nil
	if f.noPolls {
		<-ctx.Done()
	}
	return keys
}
