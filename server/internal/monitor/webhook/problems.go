package webhook

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/problem/problemapi"
	"rollcall/naming"
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/history"
	"rollcall/server/internal/monitor/overview"
)

const (
	announceDelay = time.Minute // so that a rolling restart announces nothing
	maxAnnounced  = 100         // problems at a time; one more notice stands for the others
	maxOutbox     = 4 * maxAnnounced

	furtherProblems = "further" // the key of that notice
)

// The reasons of the end of a problem.
const (
	endOver       = "ended"
	endMuted      = "muted"
	endDismissed  = "dismissed"
	endUnreported = "unreported" // its service has not recovered
)

func outcomeOf(reason string) string {
	return map[string]string{endOver: "over", endMuted: "muted", endDismissed: "dismissed", endUnreported: "no longer reported"}[reason]
}

// announced is a problem whose end the receiver is still to be told.
type announced struct {
	Data     data              `json:"data"`
	Evidence overview.Evidence `json:"evidence"`
}

// isAboutInstances reports whether the problem is that a service lacks instances.
func (a *announced) isAboutInstances() bool { return a.Evidence.Size != 0 }

// watcher compares lists of problems with the announced ones. It has the memory of one term of the leader.
type watcher struct {
	previous time.Time            // of the last list
	present  map[string]presence  // the problems and updates that are not announced yet, by key
	absent   map[string]time.Time // since when an announced one is not listed
}

// presence says how long a problem has been listed.
type presence struct {
	total      time.Duration
	last       time.Time
	cumulative bool // across interruptions, like the outages of a service that keeps restarting
}

// note adds a list to the presence of a problem, and reports whether that has lasted long enough.
func (w *watcher) note(key string, cumulative bool, now time.Time) (lasting bool) {
	p, found := w.present[key]
	if found {
		p.total += now.Sub(w.previous)
	}
	w.present[key] = presence{p.total, now, cumulative}
	return p.total >= announceDelay
}

// observe adds a notice to the outbox of a bookmark for each problem that has started, changed its code or ended.
//
// A new problem or code must be listed for announceDelay first. The exceptions are an announced problem that gets
// worse, and a new one whose rule has a delay of its own.
func (w *watcher) observe(c *Config, b *bookmark, list overview.Listing, entries audit.View) {
	b.convertLegacyIncidents()
	listed := slices.DeleteFunc(slices.Clone(list.Problems), func(p overview.Listed) bool { return !c.selects(eventProblem, p.Namespace) })
	if w.present == nil {
		w.present = make(map[string]presence)
	}
	var due []overview.Listed
	for _, p := range listed {
		a, known := b.Problems[p.Key]
		unchanged := known && a.Data.Code == p.Code
		if !p.Alarming || unchanged {
			continue
		}
		lasting := w.note(p.Key, !known && problemapi.IsIncident(p.Code), list.Time)
		worsened := known && problemapi.Rank(p.Code) < problemapi.Rank(a.Data.Code)
		switch {
		case worsened, known && lasting:
			b.announce(p, describe(c, p, list.Time), list.Time)
			delete(w.present, p.Key)
		case !known && (lasting || hasOwnDelay(p.Code)):
			due = append(due, p)
		}
	}
	w.previous = list.Time
	maps.DeleteFunc(w.present, func(_ string, p presence) bool {
		unlisted := p.last.Before(list.Time)
		mayRecur := p.cumulative && list.Time.Sub(p.last) < history.Steady
		return unlisted && !mayRecur
	})
	maps.DeleteFunc(b.Problems, func(key string, a announced) bool { // after a change of the file; they have not ended
		return key != furtherProblems && !c.selects(eventProblem, a.Data.Namespace)
	})
	if space := max(maxAnnounced-len(b.Problems), 0); len(due) > space {
		further := overview.Listed{Key: furtherProblems}
		due, listed = append(due[:space], further), append(listed, further)
	}
	w.finishResolved(b, listed, list, entries)
	for _, p := range due {
		if _, known := b.Problems[p.Key]; !known {
			b.announce(p, describe(c, p, list.Time), list.Time)
			delete(w.present, p.Key)
		}
	}
}

// hasOwnDelay reports whether the rule of a code has a delay of its own.
func hasOwnDelay(code api.ProblemCode) bool {
	return code == api.ProblemInstancesLost || code == api.ProblemInstancesRestarting
}

func (d *data) service() naming.ServiceKey {
	return naming.ServiceKey{Namespace: d.Namespace, Group: d.Group, Name: d.Service}
}

// convertLegacyIncidents converts the incidents that release 0.5.0 has announced. It had a key for each code.
func (b *bookmark) convertLegacyIncidents() {
	for key, a := range b.Problems {
		if problemapi.IsIncident(a.Data.Code) && a.Evidence.Size == 0 {
			a.Evidence.Size = 1
			delete(b.Problems, key)
			b.Problems[overview.IncidentKey(a.Data.service())] = a
		}
	}
}

func sinceOf(times map[string]time.Time, key string, otherwise time.Time) time.Time {
	if since, found := times[key]; found {
		return since
	}
	return otherwise
}

// finishResolved ends the announced problems that are muted, or that their nodes no longer report.
// A lack of instances that is no longer alarming counts as absent. While a node that reported a problem does not
// answer, the absence proves nothing, and its timer restarts.
func (w *watcher) finishResolved(b *bookmark, listed []overview.Listed, list overview.Listing, entries audit.View) {
	byKey, absent := make(map[string]overview.Listed), make(map[string]time.Time)
	for _, p := range listed {
		byKey[p.Key] = p
	}
	for _, key := range slices.Sorted(maps.Keys(b.Problems)) {
		a := b.Problems[key]
		switch p, found := byKey[key]; {
		case found && p.Muted:
			b.finish(key, endMuted, "", list.Time)
		case found && (p.Alarming || !a.isAboutInstances()):
			p.Evidence.Size = max(p.Evidence.Size, a.Evidence.Size)
			a.Evidence = p.Evidence
			b.Problems[key] = a
		case list.Heard(a.Evidence):
			absent[key] = sinceOf(w.absent, key, list.Time)
			if reason, state := a.outcome(list.Time.Sub(absent[key]), list, entries); reason != "" {
				b.finish(key, reason, state, list.Time)
			}
		}
	}
	w.absent = absent
}

// outcome returns why a problem has ended that has not been listed for some time; empty: it is too early to tell.
// A service has recovered when most of its instances are back, and have stayed.
func (a *announced) outcome(absent time.Duration, list overview.Listing, entries audit.View) (reason, state string) {
	switch {
	case absent <= a.Evidence.Delay:
		return "", ""
	case !a.isAboutInstances():
		return endOver, ""
	case wasDismissed(&a.Data, entries):
		return endDismissed, ""
	case absent < history.Steady:
		return "", ""
	}
	now := list.Service(a.Data.service())
	switch {
	case now.Looping:
		return endUnreported, ", although instances keep restarting"
	case 2*now.InTraffic <= a.Evidence.Size:
		return endUnreported, fmt.Sprintf(", although the service has not recovered (%d of %d in traffic)", now.InTraffic, a.Evidence.Size)
	}
	return endOver, fmt.Sprintf(" (%d in traffic)", now.InTraffic)
}

func wasDismissed(d *data, entries audit.View) bool {
	for l := range entries.After(audit.IDAt(d.Since)) {
		if l.Action == history.ActionDismissed && l.Namespace == d.Namespace && l.Group == d.Group && l.Service == d.Service {
			return problemapi.IsIncident(d.Code)
		}
	}
	return false
}

// describe returns a problem with the configurations that changed before it, as far as the webhook covers them.
func describe(c *Config, listed overview.Listed, now time.Time) data {
	d := data{Text: "there are too many problems to announce each; `rollcall status` counts them", Severity: api.SeverityWarning}
	if listed.Key != furtherProblems {
		p := listed.Describe(naming.VisibleIf(func(k naming.ServiceKey) bool { return c.covers(k.Namespace) }))
		d = data{
			Text: withoutDetails(p.TextMessage, now), Fix: withoutDetails(p.RemedyMessage, now),
			Code: p.Code, Severity: p.Severity, Since: p.Since.UTC(),
			Namespace: p.Namespace, Group: p.Group, Service: p.Service, DataID: p.DataID, Node: p.Node,
		}
		if p.ChangedBefore != nil {
			for _, change := range p.ChangedBefore.Items {
				d.ChangedBefore = append(d.ChangedBefore, change.Text)
			}
		}
	}
	if d.Since.IsZero() {
		d.Since = now.Add(-announceDelay).UTC()
	}
	return d
}

func (b *bookmark) announce(listed overview.Listed, d data, now time.Time) {
	if before, known := b.Problems[listed.Key]; known {
		d.PreviousCode, d.Since = before.Data.Code, before.Data.Since
		listed.Evidence.Size = max(listed.Evidence.Size, before.Evidence.Size)
	}
	b.enqueue(typeStarted, listed.Key, d, now)
	if b.Problems == nil {
		b.Problems = make(map[string]announced)
	}
	d.ChangedBefore, d.Fix, d.PreviousCode = nil, "", ""
	b.Problems[listed.Key] = announced{d, listed.Evidence}
}

func (b *bookmark) finish(key, reason, state string, now time.Time) {
	d := b.Problems[key].Data
	verb := "is"
	if reason == endMuted || reason == endDismissed {
		verb = "was"
	}
	d.Reason = reason
	d.Text = fmt.Sprintf("a problem %s %s after %s%s. It was: %s", verb, outcomeOf(reason), now.Sub(d.Since).Round(time.Second), state, d.Text)
	delete(b.Problems, key)
	b.enqueue(typeEnded, key, d, now)
}

// enqueue adds a notice to the outbox. Its time is part of its ID, because a problem can return with the same start.
func (b *bookmark) enqueue(kind, key string, d data, now time.Time) {
	now = now.UTC()
	b.Outbox, b.changed = append(b.Outbox, notice{ID: idOf(kind, key, now), Type: kind, Time: now, Data: d}), true
}

// withoutDetails returns a text without the details of errors, which can quote files and responses.
func withoutDetails(encoded api.EncodedMessage, now time.Time) string {
	m := encoded.Decode()
	removeDetails(m)
	return cmp.Or(message.TextAt(m, now), "see `rollcall status`")
}

func removeDetails(m *api.Message) {
	for _, name := range []string{"detail", "reason", "advice"} {
		delete(m.Params, name)
	}
	delete(m.Parts, "causes")
	for name, parts := range m.Parts {
		for _, part := range parts {
			removeDetails(part)
		}
		if len(parts) == 1 && message.Text(parts[0]) == "" { // it was only a detail, so its clause is left out
			delete(m.Parts, name)
		}
	}
}
