package overview

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/hint"
	"rollcall/server/appconfig"
	"rollcall/server/internal/monitor/history"
)

// versionsOf returns the history of a configuration, with its newest version first.
type versionsOf func(api.ConfigName) []*appconfig.Version

// suspectsOf sets the state of some changes, the likeliest of which is first. It moves those that are no longer in
// effect to the end. ends has the first end of an instance with a version, in any service.
//
// A problem outlasts its repair. So once somebody has replaced the likeliest change, only the changes since then are
// suspects: the others would be undone one after the other, although the service has recovered. A repair is no suspect,
// because its undo would publish the fault again. The same applies to its batch, and to the less likely changes.
func suspectsOf(changes []api.PrecedingChange, histories versionsOf, ends map[history.Version]time.Time) []api.PrecedingChange {
	for n := range changes {
		setState(&changes[n], histories(changes[n].ConfigName))
	}
	repaired, doubtful := repairTime(changes[0], histories(changes[0].ConfigName)), false
	repairs := repairsOf(changes, histories, ends)
	var leading, replaced []api.PrecedingChange
	for n, c := range changes {
		versions := histories(c.ConfigName)
		broughtBack := func(o api.PrecedingChange) bool { // a restore has removed its successor
			return o.ConfigName == c.ConfigName && isGone(o, versions) && !isGone(c, versions) && !o.Time.Before(c.Time)
		}
		together := func(o api.PrecedingChange) bool {
			return o.ConfigName == c.ConfigName && o.Version == c.Version || c.Batch.ID != "" && o.Batch.ID == c.Batch.ID
		}
		doubtful = doubtful || inEffect(c, versions) && slices.ContainsFunc(repairs, together)
		switch {
		case slices.ContainsFunc(changes, broughtBack): // it is the repair
		case !inEffect(c, versions) && (n > 0 || repaired.IsZero()):
			replaced = append(replaced, c)
		default:
			c.Suspect = inEffect(c, versions) && !doubtful && !c.Time.Before(repaired)
			leading = append(leading, c)
		}
	}
	return append(leading, replaced...)
}

// firstEnd returns when the first instance ended that had got a change.
func firstEnd(c api.PrecedingChange) time.Time {
	return c.Time.Add(time.Duration(c.LeadMs) * time.Millisecond)
}

// repairsOf returns the rollbacks among some changes, and the versions that have replaced one with which an instance had
// already ended, before one of the changes. Only their names, numbers and batches are certain to be set.
func repairsOf(changes []api.PrecedingChange, histories versionsOf, ends map[history.Version]time.Time) (repairs []api.PrecedingChange) {
	addSuccessors := func(name api.ConfigName, failed int64, end time.Time) {
		if !slices.ContainsFunc(changes, func(c api.PrecedingChange) bool { return end.Before(c.Time) }) {
			return
		}
		versions := histories(name)
		for n, v := range versions {
			if cmp.Or(v.Replaces, replacedContent(versions, n)) == failed && end.UnixMilli() <= v.ModifiedMs {
				repairs = append(repairs, api.PrecedingChange{ConfigName: name, Version: v.Number, Batch: v.Batch})
			}
		}
	}
	for failed, end := range ends {
		addSuccessors(api.ConfigNameOf(failed.Config), failed.Number, end)
	}
	for _, c := range changes {
		addSuccessors(c.ConfigName, c.Version, firstEnd(c)) // it also counts instances that have returned or deregistered
		rollback := func(v *appconfig.Version) bool { return v.Number == c.Version && v.Action == appconfig.Restored }
		if slices.ContainsFunc(histories(c.ConfigName), rollback) {
			repairs = append(repairs, c)
		}
	}
	return repairs
}

// isGone reports whether a restore has removed a change. Later publications then have lower numbers.
func isGone(c api.PrecedingChange, versions []*appconfig.Version) bool {
	return len(versions) > 0 && c.Version > versions[0].Number
}

func inEffect(c api.PrecedingChange, versions []*appconfig.Version) bool {
	newest := len(versions) > 0 && versions[0].Number == c.Version // the stop of a gray release is never live
	return c.Live || c.Promoted != nil || newest
}

// repairTime returns when a change was replaced, if that was after the first end of an instance that got it; otherwise zero.
func repairTime(c api.PrecedingChange, versions []*appconfig.Version) time.Time {
	ended := firstEnd(c)
	if len(versions) == 0 || inEffect(c, versions) {
		return time.Time{}
	}
	for _, v := range slices.Backward(versions) {
		if at := time.UnixMilli(v.ModifiedMs); v.Number > c.Version && !at.Before(ended.Truncate(time.Millisecond)) {
			return at
		}
	}
	// The time of a restore is unknown, but it precedes the next publication.
	between := func(v *appconfig.Version) bool {
		return v.ModifiedMs > c.Time.UnixMilli() && v.ModifiedMs < ended.UnixMilli()
	}
	if isGone(c, versions) && !slices.ContainsFunc(versions, between) {
		return ended
	}
	return time.Time{}
}

// setState sets what the history of a configuration says about a change now. The newest version is first.
func setState(c *api.PrecedingChange, versions []*appconfig.Version) {
	n := slices.IndexFunc(versions, func(v *appconfig.Version) bool { return v.Number == c.Version })
	if n < 0 {
		return
	}
	c.Live = versions[n].Live || versions[n].Action == appconfig.Removed && n == 0
	if versions[n].Batch.Size > 1 {
		c.Batch = versions[n].Batch
	}
	for _, v := range versions[:n] {
		if v.Live && v.Action == appconfig.Promoted && v.Origin == c.Version {
			c.Promoted = &api.Promotion{Version: v.Number, Replaces: v.Replaces}
		}
	}
	c.Replaces = replacedContent(versions, n)
}

// replacedContent returns the number of the content that the clients of versions[n] had before it; 0: none is kept.
func replacedContent(versions []*appconfig.Version, n int) int64 {
	newGray := versions[n].Rule != appconfig.Rule{} && versions[n].Replaces == 0 // its clients had the main content
	for _, v := range versions[n+1:] {
		if v.HasContent() && (v.Number == versions[n].Replaces || newGray && v.Rule == appconfig.Rule{}) {
			return v.Number
		}
	}
	return 0
}

// undoCommand returns the command that undoes a suspect, and nothing that has happened since; empty if there is none.
func undoCommand(c *api.PrecedingChange) string {
	live, previous := c.Version, c.Replaces
	switch {
	case !c.Suspect:
		return ""
	case c.Promoted != nil:
		live, previous = c.Promoted.Version, c.Promoted.Replaces
	case !c.Live:
		return ""
	case c.Release != "":
		return hint.Config("gray stop", c.ConfigKey()) + " " + hint.Quote(c.Release)
	case c.Removed:
		live = 0
	}
	if previous == 0 {
		return ""
	}
	return fmt.Sprintf("%s --to %d --if-number %d", hint.Config("rollback", c.ConfigKey()), previous, live)
}
