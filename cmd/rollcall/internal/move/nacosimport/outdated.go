package nacosimport

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/problem"
	"rollcall/internal/protocol/quirks"
	"rollcall/naming"
)

// Outdated lists the configurations, and returns those that are new, changed or gone. It compares only checksums.
func (i *Importer) Outdated(ctx context.Context) ([]naming.ServiceKey, error) {
	if err := i.listHere(ctx); err != nil { // first, or the new copy of another import would seem gone at the source
		return nil, err
	}
	listed, err := i.from.List(ctx)
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(listed, func(k naming.ServiceKey, _ string) bool { return i.skips(k) })
	i.Listed = len(listed)
	i.nameOmissions()
	if err := i.adopt(ctx, listed); err != nil {
		return nil, err
	}
	i.addGone(listed)
	maps.DeleteFunc(listed, func(k naming.ServiceKey, stamp string) bool {
		switch c := i.known[k]; {
		case i.Group != "" && k.Group != i.Group:
			return true
		case i.changedHere(k):
			return false
		case c.conflict:
			return stamp == c.stamp
		case c.fault != "":
			changedAtSource := c.stamp != "" && stamp != c.stamp
			return time.Now().Before(c.retryAt) && !changedAtSource
		default:
			return stamp != "" && stamp == c.stamp
		}
	})
	return slices.SortedFunc(maps.Keys(listed), func(a, b naming.ServiceKey) int {
		return cmp.Or(i.from.Step(a)-i.from.Step(b), a.Compare(b))
	}), nil
}

// listHere reads the checksums of the configurations here.
func (i *Importer) listHere(ctx context.Context) error {
	if !i.Mirrors {
		return nil
	}
	all, err := i.to.FindConfigs(ctx, api.ConfigsQuery{Namespace: i.namespace, Group: i.Group})
	i.here, i.listedHereAt = nil, time.Now()
	switch {
	case cli.HasCode(err, api.CodeForbidden, api.CodeUnauthenticated) && len(i.known) == 0:
		return nil // the next copy reports the refusal
	case err != nil:
		return fmt.Errorf("list the copies: %w", err)
	}
	i.here = make(map[naming.ServiceKey]api.ConfigState, len(all))
	for _, s := range all {
		k := naming.ServiceKey{Namespace: i.namespace, Group: s.Group, Name: s.DataID}
		if s.Release == "" && !i.skips(k) {
			i.here[k] = s
		}
	}
	return nil
}

// changedHere reports whether the last list here shows a change that the import has not handled.
func (i *Importer) changedHere(k naming.ServiceKey) bool {
	switch c, s := i.known[k], i.here[k]; {
	case i.here == nil, quirks.IsDubboMapping(k): // applications join a mapping at both sides
		return false
	case c.fault != "":
		return c.here != state{s.MD5, s.ReleaseCount}
	default:
		return c.sum != s.MD5
	}
}

// adopt adds the copies of other runs, so that their removal at the source is copied too.
func (i *Importer) adopt(ctx context.Context, listed map[naming.ServiceKey]string) (err error) {
	for k, s := range i.here {
		if _, known := i.known[k]; known || i.orphans[k] != nil || i.ownAt[k] == s.Number {
			continue
		}
		sum := s.MD5
		if _, atSource := listed[k]; !atSource {
			if sum, err = i.lastCopy(ctx, k); err != nil {
				return err
			}
		} else if !Imported(s) {
			i.known[k] = imported{} // it counts among those that the source has not lost
			continue
		}
		if sum == "" {
			i.ownAt[k] = s.Number
		} else {
			i.known[k] = imported{sum: sum, base: sum, adopted: true}
		}
	}
	return nil
}

// addGone adds the known configurations that a list of Nacos lacks, so that their removal is copied. If most are
// gone at once, Nacos has more likely lost its database, and the import forgets them instead.
func (i *Importer) addGone(listed map[naming.ServiceKey]string) {
	for k := range i.known {
		if i.from.Withholds(k) && !i.skips(k) { // Nacos has not lost it
			listed[k] = ""
		}
	}
	gone := slices.DeleteFunc(slices.Collect(maps.Keys(i.known)), func(k naming.ServiceKey) bool {
		_, found := listed[k]
		return found || i.skips(k)
	})
	mostAreGone := 2*len(gone) > len(i.known)
	singleRemoval := len(gone) == 1 && !i.known[gone[0]].adopted
	if mostAreGone && !singleRemoval {
		line := fmt.Errorf("the source lacks %d of %d imported configurations, and may have lost its data: "+
			"the copies stay during this run. Restore the source, or remove them here with rollcall appconfig remove",
			len(gone), len(i.known))
		i.report(problem.LinkSourceLost, i.wholeNamespace(), line, true)
		for _, k := range gone {
			i.reportCopy(k, i.known[k], imported{}, nil)
			i.orphans[k] = problem.LinkSourceLost
			delete(i.known, k)
		}
		gone = nil
	}
	for _, k := range gone {
		listed[k] = ""
	}
	i.Gone = len(listed) - i.Listed
}
