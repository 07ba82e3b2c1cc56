package nacosimport

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"rollcall/internal/admin"
	"rollcall/internal/problem"
	"rollcall/naming"
)

// The sources of an importer's conditions. The name of a gray release follows sourceRelease.
const (
	sourceCopy     = "copy"
	sourceOrphan   = "orphan"
	sourceOmission = "omission"
	sourceRelease  = "release "
)

// report reports something that is left out; a nil line means that it no longer is. A link sets a condition. Any
// other import prints the line, but only if news is set.
func (i *Importer) report(kind *problem.Kind, about problem.Subject, line error, news bool, args ...any) {
	if i.Log != nil {
		kind.Set(i.Log, about, line, args...)
	} else if line != nil && news {
		i.note("%v", line)
	}
}

func subject(k naming.ServiceKey, source string) problem.Subject {
	return problem.Subject{Key: k, Config: true, Source: source}
}

func (i *Importer) wholeNamespace() problem.Subject {
	return problem.Subject{Name: i.namespace, Key: naming.ServiceKey{Namespace: i.namespace}, Config: true}
}

// reportCopy reports why a copy differs from its source. err is that of the transfer.
func (i *Importer) reportCopy(k naming.ServiceKey, was, now imported, err error) {
	var changed, refused error
	text := fmt.Sprintf("%s in group %s %s", k.Name, k.Group, now.fault)
	line := errors.New(text)
	if now.owner != "" {
		line = fmt.Errorf("%s: %s; %s", now.owner, text, now.fix)
	}
	if now.owner != "" && i.Fault != nil {
		i.Fault(now.owner, text, now.fix)
	} else if errors.Is(err, admin.ErrChangedHere) {
		changed = line
	} else if now.fault != "" {
		refused = line
	}
	about, news := subject(k, sourceCopy), now.fault != was.fault || now.sum != was.sum
	i.report(problem.LinkConfigChanged, about, changed, news)
	i.report(problem.LinkConfigRefused, about, refused, news, "reason", err)
	i.reportBeta(k, was.beta, now.beta)
}

func (i *Importer) reportBeta(k naming.ServiceKey, was, now string) {
	var line error
	if now != "" {
		line = fmt.Errorf("%s in group %s has a gray release for %s, which is left out: "+
			"all clients get the main content here", k.Name, k.Group, now)
	}
	i.report(problem.LinkGrayRelease, subject(k, sourceCopy), line, now != was)
}

// reviewBetas reads the known gray releases for addresses again, to notice those that have ended.
func (f *Follower) reviewBetas(ctx context.Context) error {
	if time.Since(f.betasAt) < betaPause {
		return nil
	}
	f.betasAt = time.Now()
	for k, c := range f.known {
		if c.beta == "" {
			continue
		}
		beta, err := f.from.Beta(ctx, k)
		if err != nil {
			return err
		}
		f.reportBeta(k, c.beta, beta)
		c.beta = beta
		f.known[k] = c
	}
	return nil
}

// Review ends the conditions that no copy would end: those of gray releases that are over, and of orphans that are
// back at the source or were removed here. A link calls it between rounds. It does nothing until the next list.
func (f *Follower) Review(ctx context.Context, source *admin.Client) error {
	if f.Releases+len(f.orphans) == 0 || f.reviewed.Equal(f.nextList) {
		return nil
	}
	f.reviewed = f.nextList
	if f.Releases > 0 {
		if err := f.NameReleases(ctx, source, slices.Collect(maps.Keys(f.known))); err != nil {
			return err
		}
	}
	if len(f.orphans) == 0 {
		return nil
	}
	left, sourceLost := make(map[naming.ServiceKey]*problem.Kind), false
	for k := range f.here {
		if _, back := f.known[k]; f.orphans[k] != nil && !back {
			left[k], sourceLost = f.orphans[k], sourceLost || f.orphans[k] == problem.LinkSourceLost
		}
	}
	problem.LinkConfigRefused.EndIf(f.Log, func(s problem.Subject) bool {
		return s.Source == sourceOrphan && s.Key.Namespace == f.namespace && left[s.Key] == nil
	})
	if !sourceLost {
		problem.LinkSourceLost.Set(f.Log, f.wholeNamespace(), nil)
	}
	f.orphans = left
	return nil
}
