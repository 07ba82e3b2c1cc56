package webhook

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/server/internal/monitor/audit"
)

const (
	maxAge = 24 * time.Hour // of what is still sent
	// maxUnstored is the number of unselected entries that a bookmark passes before it is stored. If the audit drops
	// the entry of the stored bookmark, the next leader announces a gap.
	maxUnstored = 1000
)

// The reasons of a gap.
const (
	gapAge      = "expired"
	gapOverflow = "overflow"
	gapRestore  = "restore"
)

// bookmark is the record of a webhook. Fields can be added.
type bookmark struct {
	After    string    `json:"after"`              // the ID of the last entry that needs no delivery; empty: there is no record
	Time     time.Time `json:"time"`               // of that entry
	Skipped  []string  `json:"skipped,omitempty"`  // the later entries that are from a backup, sorted
	Restores []string  `json:"restores,omitempty"` // the entries of the restores that it has dealt with

	Gap      *notice              `json:"gap,omitempty"`
	Outbox   []notice             `json:"outbox,omitempty"` // notices of problems, the oldest first
	Problems map[string]announced `json:"problems,omitempty"`

	LastSuccess  time.Time `json:"lastSuccess,omitzero"`
	FailingSince time.Time `json:"failingSince,omitzero"`
	LastError    string    `json:"lastError,omitempty"`

	changed  bool // since it was stored
	unstored int  // entries that it has passed since then
}

// catchUp moves the bookmark past the entries that the webhook will never send. If it should have sent some of them, it
// adds a notice of the gap.
func (b *bookmark) catchUp(c *Config, entries audit.View, now time.Time) {
	switch restore, restored := b.newRestore(entries, now); {
	case b.After == "":
		b.start(audit.IDAt(now), now, entries, now)
	case restored:
		b.addGap(gapRestore, earlier(b.Time, restore.Time), restore.Time)
		b.Gap.Data.Actor = restore.Actor
		b.Gap.Data.Text += " by " + actorText(&restore)
		b.start(restore.ID, restore.Time, entries, now)
	}
	if oldest, dropped := entries.Horizon(); dropped && oldest.ID > b.After {
		b.addGap(gapOverflow, b.Time, oldest.Time)
		b.pass(oldest.ID, oldest.Time)
	}
	for b.mustDropOldest(now) {
		b.addGap(gapAge, b.Outbox[0].Time, b.Outbox[0].Time)
		b.Outbox = b.Outbox[1:]
	}
	for l := range entries.After(b.After) {
		switch {
		case b.skips(l.ID) && l.Time.After(now): // entries of this cluster may still come before it
			continue
		case b.skips(l.ID) || !c.selectsEntry(&l):
		case now.Sub(l.Time) > maxAge:
			b.addGap(gapAge, l.Time, l.Time)
		default:
			return
		}
		b.pass(l.ID, l.Time)
	}
}

// mustDropOldest reports whether the outbox is over its limit, or its first notice has expired.
func (b *bookmark) mustDropOldest(now time.Time) bool {
	if len(b.Outbox) == 0 {
		return false
	}
	return len(b.Outbox) > maxOutbox || now.Sub(b.Outbox[0].Time) > maxAge
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

// newRestore returns the last restore that the bookmark does not know yet. A backup can contain the entries of its own
// restores, so an entry with a future date is chosen only if no other precedes it.
func (b *bookmark) newRestore(entries audit.View, now time.Time) (restore api.AuditLine, found bool) {
	for _, l := range entries.Restores() {
		if slices.Contains(b.Restores, l.ID) {
			continue
		}
		if !found || !l.Time.After(now) {
			restore, found = l, true
		}
	}
	return restore, found
}

// start places the bookmark, and excludes the entries that are dated in the future.
func (b *bookmark) start(after string, at time.Time, entries audit.View, now time.Time) {
	b.After, b.Time, b.Skipped, b.Restores, b.changed = after, at, nil, nil, true
	for l := range entries.After(after) {
		if l.Time.After(now) && l.Time.After(at) {
			b.Skipped = append(b.Skipped, l.ID)
		}
	}
	for _, l := range entries.Restores() {
		b.Restores = append(b.Restores, l.ID)
	}
}

func (b *bookmark) skips(id string) bool {
	_, found := slices.BinarySearch(b.Skipped, id)
	return found
}

func (b *bookmark) pass(id string, at time.Time) {
	b.After, b.Time = id, at
	for len(b.Skipped) > 0 && b.Skipped[0] <= id {
		b.Skipped = b.Skipped[1:]
	}
	b.unstored++
	b.changed = b.changed || b.unstored >= maxUnstored
}

// addGap adds a period to the gap that waits for its delivery.
func (b *bookmark) addGap(reason string, from, to time.Time) {
	if g := b.Gap; g != nil {
		from, to = earlier(from, g.Data.Since), slices.MaxFunc([]time.Time{to, g.Time}, time.Time.Compare)
	}
	from, to = from.UTC(), to.UTC()
	why := map[string]string{
		gapAge: "they could not be delivered in time", gapOverflow: "the audit has dropped them", gapRestore: "a backup was restored",
	}[reason]
	text := fmt.Sprintf("messages from %s to %s UTC may be missing, because %s", from.Format(time.DateTime), to.Format(time.DateTime), why)
	b.Gap = &notice{ID: idOf(typeGap, reason, from, to), Type: typeGap, Time: to, Data: data{Text: text, Since: from, Reason: reason}}
	b.changed = true
}

// pending returns what waits for its delivery: the gap, and then problems and entries by their time.
func (b *bookmark) pending(c *Config, entries audit.View) iter.Seq[notice] {
	return func(yield func(notice) bool) {
		outbox := b.Outbox
		if b.Gap != nil && !yield(*b.Gap) {
			return
		}
		for l := range entries.After(b.After) {
			if b.skips(l.ID) || !c.selectsEntry(&l) {
				continue
			}
			for ; len(outbox) > 0 && outbox[0].Time.Before(l.Time); outbox = outbox[1:] {
				if !yield(outbox[0]) {
					return
				}
			}
			if !yield(noticeOf(&l)) {
				return
			}
		}
		slices.Values(outbox)(yield)
	}
}

// confirm moves the bookmark past the first of its pending notices.
func (b *bookmark) confirm(n *notice) {
	switch n.Type {
	case typeGap:
		b.Gap = nil
	case typeStarted, typeEnded:
		b.Outbox = b.Outbox[1:]
	default:
		b.pass(n.ID, n.Time)
	}
	b.changed = true
}
