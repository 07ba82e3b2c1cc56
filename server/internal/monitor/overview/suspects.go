package overview

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/text/hint"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/monitor/history"
)

// maxChanges is the number of publications that a problem lists as changed before.
const maxChanges = 3

// addChanges gives each incident the publications that preceded it, as far as the reader may see them. The undo of a
// suspect replaces the fix. Without one, the fix begins with a diff.
func (r *Reporter) addChanges(problems []api.Problem, reader Reader) []api.Problem {
	kept := make(keptLines) // many services can fail after one change
	for n := range problems {
		p := &problems[n]
		if !problemapi.IsIncident(p.Code) || p.Service == "" {
			continue
		}
		svc := naming.ServiceKey{Namespace: p.Namespace, Group: p.Group, Name: p.Service}
		changes := r.judgeChanges(r.from.History.ChangedBefore(svc, reader.Services), p.Severity, kept)
		changes = slices.DeleteFunc(changes, func(c api.PrecedingChange) bool {
			return !reader.Configs.Shows(c.ConfigKey())
		})
		if len(changes) == 0 {
			continue
		}
		p.ChangedBefore = new(api.ChangedBefore)
		for _, c := range changes[:min(len(changes), maxChanges)] {
			text := changeText(&c, svc)
			c.Text, c.TextMessage = message.Text(text), text.Encode()
			p.ChangedBefore.Items = append(p.ChangedBefore.Items, c)
		}
		fix := p.RemedyMessage.Decode()
		switch c := &changes[0]; {
		case c.Suspect:
			fix = message.New("fix.undo-change", "version", c.Version, "config", c.DataID, "kept", message.NonZero(int(c.KeptBy)),
				"command", undoCommand(c))
		case (c.Live || c.KeptBy != 0) && c.Replaces > 0 && !c.Removed:
			diff := fmt.Sprintf("%s --from-number %d --to-number %d", hint.Config("diff", c.ConfigKey()), c.Replaces, c.Version)
			fix = message.New("fix.read-change", "command", diff, "otherwise", fix)
		case isUndone(c):
			fix = message.New("fix.change-undone", "version", c.Version, "config", c.DataID, "otherwise", fix)
		}
		p.Remedy, p.RemedyMessage = message.Text(fix), fix.Encode()
	}
	return problems
}

// isUndone reports whether no live version has a change any more.
func isUndone(c *api.PrecedingChange) bool { return !c.Live && c.KeptBy == 0 && c.Promoted == nil }

// judgeChanges sets the state of some changes, and sorts them: the likeliest, those in effect, and then the others.
//
// The likeliest change is a suspect only if the incident is a warning. A repair is never one, because its undo would
// publish the fault again.
func (r *Reporter) judgeChanges(changes []api.PrecedingChange, severity api.Severity, kept keptLines) []api.PrecedingChange {
	histories := make(map[api.ConfigName][]*appconfig.Version)
	lasting := make(map[api.ConfigName]int64) // the first change that has caused crashes, and that later ones have not repaired
	for n := range changes {
		c := &changes[n]
		if histories[c.ConfigName] == nil {
			histories[c.ConfigName], _ = r.from.Configs.History(c.ConfigKey()) // the problem undecryptable reports an error
		}
		setState(c, histories[c.ConfigName])
		if r.setKeptBy(c, histories[c.ConfigName], kept) && c.Suspect {
			lasting[c.ConfigName] = min(c.Version, cmp.Or(lasting[c.ConfigName], c.Version))
		}
	}
	var likeliest, inEffect, replaced []api.PrecedingChange
	for _, c := range changes {
		succeeds := func(o api.PrecedingChange) bool {
			return o.ConfigName == c.ConfigName && o.Version > c.Version && !o.Time.Before(c.Time)
		}
		// Before a later change, a first version is only the content that the processes have started with.
		if c.Version == 1 && slices.ContainsFunc(changes, succeeds) {
			continue
		}
		competes := func(o api.PrecedingChange) bool {
			isInitialContent := o.Version <= 1 && !o.Time.After(c.Time)
			return o.ConfigName != c.ConfigName && o.Suspect && !isInitialContent
		}
		// The history marks candidates as Suspect. At most one keeps the mark: none if two configurations compete.
		unrivaled := c.Suspect && !slices.ContainsFunc(changes, competes)
		superseded := unrivaled && c.Promoted == nil && slices.ContainsFunc(changes, succeeds)
		if first, ok := lasting[c.ConfigName]; ok {
			superseded = c.Version != first
		}
		isLikeliest := unrivaled && !superseded && len(likeliest) == 0
		c.Suspect = isLikeliest && severity != api.SeverityNotice && undoCommand(&c) != "" && !r.isRepair(&c, histories[c.ConfigName])
		switch {
		case isLikeliest:
			likeliest = append(likeliest, c)
		case c.Live || c.Promoted != nil || c.KeptBy != 0:
			inEffect = append(inEffect, c)
		default:
			replaced = append(replaced, c)
		}
	}
	return slices.Concat(likeliest, inEffect, replaced)
}

// keptLines has the results of [appconfig.Store.Kept].
type keptLines map[history.Version]struct{ kept, changed int }

// setKeptBy sets the field KeptBy of a change. It reports whether instances have crashed with the change before it was
// replaced, and the live version has not repaired that: it has the whole change, or they have crashed with it too.
func (r *Reporter) setKeptBy(c *api.PrecedingChange, versions []*appconfig.Version, known keptLines) (lasts bool) {
	live := slices.IndexFunc(versions, func(v *appconfig.Version) bool { return v.Live && v.Rule == appconfig.Rule{} })
	next := slices.IndexFunc(versions, func(v *appconfig.Version) bool { return v.Replaces == c.Version })
	if c.Release != "" || c.Removed || c.Replaces == 0 || live < 0 || next < 0 {
		return false
	}
	version := history.Version{Config: c.ConfigKey(), Number: c.Version}
	lines, ok := known[version]
	if !ok {
		lines.kept, lines.changed = r.from.Configs.Kept(c.ConfigKey(), c.Replaces, c.Version)
		known[version] = lines
	}
	if lines.kept == 0 {
		return false
	}
	c.KeptBy = versions[live].Number
	unrepaired := lines.kept == lines.changed ||
		r.from.History.CrashedWith(history.Version{Config: c.ConfigKey(), Number: c.KeptBy}, time.Now())
	return unrepaired && r.from.History.CrashedWith(version, time.UnixMilli(versions[next].ModifiedMs))
}

// isRepair reports whether a change is a rollback, or has replaced a version with which an instance had crashed.
func (r *Reporter) isRepair(c *api.PrecedingChange, versions []*appconfig.Version) bool {
	isRollback := func(v *appconfig.Version) bool { return v.Number == c.Version && v.Action == appconfig.Restored }
	if slices.ContainsFunc(versions, isRollback) {
		return true
	}
	replaced := history.Version{Config: c.ConfigKey(), Number: c.Replaces}
	return c.Replaces > 1 && r.from.History.CrashedWith(replaced, c.Time)
}

// setState sets what the history of a configuration says about a change now. The newest version is first.
func setState(c *api.PrecedingChange, versions []*appconfig.Version) {
	n := slices.IndexFunc(versions, func(v *appconfig.Version) bool { return v.Number == c.Version })
	if n < 0 {
		return
	}
	stillRemoved := versions[n].Action == appconfig.Removed && n == 0
	c.Live = versions[n].Live || stillRemoved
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
		isMain := v.Rule == appconfig.Rule{}
		isPredecessor := v.Number == versions[n].Replaces || newGray && isMain
		if v.HasContent() && isPredecessor {
			return v.Number
		}
	}
	return 0
}

// undoCommand returns the command that undoes a change, and no later one unless that has kept it; empty if there is none.
func undoCommand(c *api.PrecedingChange) string {
	live, previous := c.Version, c.Replaces
	switch {
	case c.Promoted != nil:
		live, previous = c.Promoted.Version, c.Promoted.Replaces
	case c.KeptBy != 0:
		live = c.KeptBy
	case !c.Live:
		return ""
	case c.Release != "" && previous > 0:
		return hint.Config("gray stop", c.ConfigKey()) + " " + hint.Quote(c.Release)
	case c.Removed:
		live = 0
	}
	if previous == 0 {
		return ""
	}
	return fmt.Sprintf("%s --to %d --if-number %d", hint.Config("rollback", c.ConfigKey()), previous, live)
}

func changeText(c *api.PrecedingChange, svc naming.ServiceKey) *api.Message {
	name := c.ConfigKey().Grouped()
	if c.Group == naming.DefaultGroup {
		name = c.DataID
	}
	elsewhere := c.Namespace
	if elsewhere == svc.Namespace {
		elsewhere = ""
	}
	version := message.New("change.version", "version", c.Version, "release", c.Release)
	var state *api.Message
	switch {
	case c.Removed && c.Release != "":
		version = message.New("change.stop", "version", c.Version, "release", c.Release)
	case c.Promoted != nil:
		state = message.New("change.promoted", "version", c.Promoted.Version)
	case c.KeptBy != 0:
		state = message.New("change.kept", "version", c.KeptBy)
	case !c.Live:
		state = message.New("change.replaced")
	}
	if c.Removed && c.Release == "" {
		version = message.New("change.removal", "version", c.Version)
	}
	reach := []*api.Message{
		message.New("change.lost", "sent", c.Lost.Sent, "total", c.Lost.Instances, "unknown", message.NonZero(c.Lost.Unknown)),
	}
	if r := c.Remaining; r.Instances > 0 {
		reach = append(reach, message.New("change.remaining", "sent", r.Sent, "total", r.Instances, "unknown", message.NonZero(r.Unknown)))
	}
	if c.HealthyServices > 0 {
		reach = append(reach, message.New("change.healthy", "count", c.HealthyServices))
	}
	var match *api.Message
	if c.SameAddress {
		match = message.New("change.same-address")
	}
	lead := max((time.Duration(c.LeadMs) * time.Millisecond).Round(time.Second), time.Second)
	return message.New("change.before", "config", name, "namespace", elsewhere, "version", version, "author", c.Author,
		"batch", message.NonZero(c.Batch.Size), "lead", lead, "reach", reach, "match", match, "state", state)
}
