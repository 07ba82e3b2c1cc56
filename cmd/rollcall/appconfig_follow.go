package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/client"
	"rollcall/naming"
)

const (
	followPause  = time.Second // after a poll without a new content; doubles after each failure
	longestPause = 30 * time.Second
	listPause    = 2 * time.Second // least time between two lists
	listRest     = 10              // to list thousands keeps Nacos busy, so rest this many times as long, up to longestPause
	maxDenials   = 3               // in a row; Nacos refuses valid users for moments while it starts
)

// configFollower copies the changes of a Nacos server. Long polls find changes at once. Lists find new
// configurations, and all changes if the server has no long polls.
type configFollower struct {
	*configImport
	nextList time.Time
	noPolls  bool
	adopted  bool
}

// follow copies changes until the context ends. It fails if a server keeps refusing the login.
func (i *configImport) follow(ctx context.Context) error {
	f := &configFollower{configImport: i, nextList: time.Now().Add(listPause)}
	failures, denials := 0, 0
	for {
		err := f.round(ctx)
		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the user has stopped the command
		case err == nil:
			if failures > 0 {
				i.note("changes are copied again")
			}
			failures, denials = 0, 0
			continue
		case errors.Is(err, client.ErrNotAllowed):
			if denials++; denials == maxDenials {
				return err
			}
		}
		wait := min(followPause<<min(failures, 5), longestPause)
		failures++
		i.note("try again in %v: %v", wait, err)
		pauseFor(ctx, wait)
		f.nextList = time.Time{} // a list finds all that was missed
	}
}

// replaceable returns the checksum of the content here that the import may replace; empty: none. base is the
// last content that both servers had during this run. The history adds what an earlier run has written.
func (i *configImport) replaceable(ctx context.Context, k naming.ServiceKey, base string) (string, error) {
	history, err := i.to.ConfigHistory(ctx, k)
	if e, ok := errors.AsType[*api.Error](err); client.LacksRoute(err) || ok && e.Code != api.CodeUnavailable && e.Code != api.CodeInternal {
		return base, nil // it is new, or the copy reports the refusal
	}
	history = slices.DeleteFunc(history, func(s api.ConfigState) bool { return s.Release != "" })
	switch n := slices.IndexFunc(history, func(s api.ConfigState) bool { return s.Note == i.mark }); {
	case n < 0:
		return base, err
	case n == 0:
		return history[0].MD5, nil
	case history[0].MD5 == "": // removed here: a checksum keeps the import from creating it again
		return cmp.Or(base, history[n].MD5), nil
	case history[0].MD5 == history[n].MD5: // changed here, if only in an attribute
		return "", nil
	}
	return base, nil
}

// adopt adds the copies of an earlier run that Nacos no longer lists, so that their removal is copied too.
func (f *configFollower) adopt(ctx context.Context) error {
	here, err := f.to.FindConfigs(ctx, api.ConfigsQuery{Namespace: f.namespace, Group: f.group})
	if e, ok := errors.AsType[*api.Error](err); ok && (e.Code == api.CodeForbidden || e.Code == api.CodeUnauthenticated) || client.LacksRoute(err) {
		err = nil // the next copy reports a refusal
	}
	for _, s := range here {
		k := naming.ServiceKey{Namespace: f.namespace, Group: s.Group, Name: s.DataID}
		if _, known := f.known[k]; !known && s.Note == f.mark {
			f.known[k] = imported{sum: s.MD5, base: s.MD5}
		}
	}
	f.adopted = err == nil
	return err
}

func (f *configFollower) round(ctx context.Context) error {
	if !f.adopted {
		return f.adopt(ctx)
	}
	began := time.Now()
	if !began.Before(f.nextList) {
		keys, err := f.outdated(ctx)
		if err != nil {
			return err
		}
		took := time.Since(began)
		f.nextList = time.Now().Add(max(listPause, took, min(listRest*took, longestPause)))
		return f.copyAll(ctx, keys)
	}
	before := f.changes
	if err := f.copyAll(ctx, f.poll(ctx)); err != nil {
		return err
	}
	if f.changes == before { // Nacos answers at once while its cache differs from its database
		pauseFor(ctx, min(followPause, time.Until(f.nextList)))
	}
	return nil
}

// poll waits for changes until the next list is due. After a failure it leaves them to that list.
func (f *configFollower) poll(ctx context.Context) []naming.ServiceKey {
	ctx, cancel := context.WithDeadline(ctx, f.nextList)
	defer cancel()
	sums := make(map[naming.ServiceKey]string, len(f.known))
	for k, c := range f.known {
		if c.fault == "" { // one name that Nacos refuses would fail the whole poll
			sums[k] = c.sum
		}
	}
	keys, err := f.from.Changed(ctx, sums)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil && !f.noPolls {
		if errors.Is(err, errors.ErrUnsupported) {
			f.note("Nacos has no long polls: changes are found by comparing lists")
		} else {
			f.note("changes are found by comparing lists while long polls fail: %v", err)
		}
	}
	if f.noPolls = err != nil; f.noPolls {
		<-ctx.Done()
	}
	return keys
}
