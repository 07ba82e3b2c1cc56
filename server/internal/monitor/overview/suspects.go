package overview

import (
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/hint"
	"rollcall/server/appconfig"
)

// suspect is a change that has preceded an incident.
type suspect struct {
	api.PrecedingChange
	undo string // the command that the fix may suggest; empty: none
}

// suspectsOf sets the state of some changes, the likeliest of which is first. It moves those that are no longer in
// effect to the end. Each history has its newest version first.
//
// A problem outlasts its repair. So once somebody has replaced the likeliest change, only the changes since then get an
// undo: the others would be suggested one after the other, although the service has recovered. A repair gets no undo,
// because it would publish the fault again. The same applies to its batch, and to the less likely changes.
func suspectsOf(changes []api.PrecedingChange, histories map[api.ConfigName][]*appconfig.Version) []suspect {
	for n := range changes {
		setState(&changes[n], histories[changes[n].ConfigName])
	}
	repaired, doubtful := repairTime(changes[0], histories[changes[0].ConfigName]), false
	repairs := slices.DeleteFunc(slices.Clone(changes), func(c api.PrecedingChange) bool {
		return !isRepair(c, changes, histories[c.ConfigName])
	})
	var leading, replaced []suspect
	for n, c := range changes {
		versions := histories[c.ConfigName]
		removed := func(o api.PrecedingChange) bool {
			return o.ConfigName == c.ConfigName && len(versions) > 0 && o.Version > versions[0].Number
		}
		together := func(o api.PrecedingChange) bool {
			return o.ConfigName == c.ConfigName && o.Version == c.Version || c.Batch.ID != "" && o.Batch.ID == c.Batch.ID
		}
		doubtful = doubtful || inEffect(c, versions) && slices.ContainsFunc(repairs, together)
		switch {
		case !removed(c) && slices.ContainsFunc(changes, removed): // a restore has brought it back as the repair
		case !inEffect(c, versions) && (n > 0 || repaired.IsZero()):
			replaced = append(replaced, suspect{PrecedingChange: c})
		case doubtful || c.Time.Before(repaired):
			leading = append(leading, suspect{PrecedingChange: c})
		default:
			leading = append(leading, suspect{c, undoCommand(&c)})
		}
	}
	return append(leading, replaced...)
}

// firstEnd returns when the first instance ended that had got a change.
func firstEnd(c api.PrecedingChange) time.Time {
	return c.Time.Add(time.Duration(c.LeadMs) * time.Millisecond)
}

// isRepair reports whether a change is a rollback, or has replaced a listed version after an instance had ended with that.
func isRepair(c api.PrecedingChange, changes []api.PrecedingChange, versions []*appconfig.Version) bool {
	rollback := func(v *appconfig.Version) bool { return v.Number == c.Version && v.Action == appconfig.Restored }
	failed := func(o api.PrecedingChange) bool {
		return o.ConfigName == c.ConfigName && o.Version == c.Replaces && firstEnd(o).Before(c.Time)
	}
	return slices.ContainsFunc(versions, rollback) || slices.ContainsFunc(changes, failed)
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
	if c.Version > versions[0].Number { // a restore has removed it, at an unknown time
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
	for _, v := range versions[n+1:] {
		// The clients of a new gray release had the main content.
		main := c.Release != "" && versions[n].Replaces == 0 && v.Rule == appconfig.Rule{}
		if v.HasContent() && (v.Number == versions[n].Replaces || main) {
			c.Replaces = v.Number
			return
		}
	}
}

// undoCommand returns the command that undoes a change, and nothing that has happened since; empty if there is none.
func undoCommand(c *api.PrecedingChange) string {
	live, previous := c.Version, c.Replaces
	switch {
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
