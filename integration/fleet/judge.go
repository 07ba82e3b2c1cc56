package fleet

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	listKey = "list"
	// Applications register ports below firstMarker. The instances from there on show the version of a list.
	firstMarker = 10000
	clock       = "15:04:05.000"
)

// line is a line that an application has printed. The key of a callback is listKey or a data ID.
type line struct {
	at         time.Time
	key, value string
}

// ports returns the sorted ports of a list.
func (l line) ports() (providers, markers []int) {
	var all []int
	for word := range strings.FieldsSeq(l.value) {
		port, _ := strconv.Atoi(word)
		all = append(all, port)
	}
	slices.Sort(all)
	split, _ := slices.BinarySearch(all, firstMarker)
	return all[:split], all[split:]
}

// state returns the content of a configuration, or the markers of a list.
func (l line) state() string {
	if l.key != listKey {
		return l.value
	}
	_, markers := l.ports()
	return fmt.Sprint(markers)
}

// period includes its start and excludes its end.
type period struct{ from, until time.Time }

// untilRepair is the bound of a known fault that lasts as long as the event.
const untilRepair time.Duration = -1

// claim says that a listener has a state, at most bound after the start of the period and then up to its end.
type claim struct {
	period
	invariant  int
	key, state string
	bound      time.Duration
	excused    time.Duration // the bound of a known fault, or zero
}

// delay returns how long after the start of the claim the listener got its state for good, if it did.
func (c claim) delay(lines []line) (d time.Duration, current bool) {
	for _, l := range lines {
		if l.key != c.key || !l.at.Before(c.until) {
			continue
		}
		if l.state() != c.state {
			current = false
		} else if !current {
			d, current = max(0, l.at.Sub(c.from)), true
		}
	}
	return d, current
}

// record is what an application has printed, and what it had to print.
type record struct {
	name   string
	port   int
	lines  []line
	claims []claim
	outage period // in which its instance may be missing, because it is drained or its SDK pauses for too long
	// overtaken is how long a known fault lets it keep a list from just before a provider's start, or zero.
	overtaken time.Duration
}

// violation is a broken invariant. For invariant 1, it belongs to the missing provider, unless a known fault of the
// subscriber explains it.
type violation struct {
	sdk       string
	invariant int
	key       string
	known     bool // within the bound of a known fault
	text      string
}

// judge returns the violations in the records of a fleet whose applications were all alive until end.
func judge(records []record, end time.Time) (found []violation) {
	for _, r := range records {
		for _, subscriber := range records {
			for _, gap := range gaps(subscriber.lines, r.port, end) {
				if r.outage.covers(gap) {
					continue
				}
				text := fmt.Sprintf("missing at %s from %s for %.1f s",
					subscriber.name, gap.from.Format(clock), gap.until.Sub(gap.from).Seconds())
				if subscriber.wasOvertaken(r.port, gap) {
					found = append(found, violation{subscriber.name, 1, listKey, true, r.name + " was " + text})
				} else {
					found = append(found, violation{r.name, 1, listKey, false, text})
				}
			}
		}
		for _, c := range r.claims {
			delay, current := c.delay(r.lines)
			if current && delay <= c.bound {
				continue
			}
			outcome := fmt.Sprintf("took %.1f s", delay.Seconds())
			if !current {
				outcome = fmt.Sprintf("was missing after %.1f s", c.until.Sub(c.from).Seconds())
			}
			text := fmt.Sprintf("%s = %s of %s %s; the bound is %s", c.key, c.state, c.from.Format(clock), outcome, c.bound)
			known := c.excused == untilRepair || current && delay <= c.excused
			found = append(found, violation{r.name, c.invariant, c.key, known, text})
		}
	}
	return found
}

// wasOvertaken reports whether a gap begins within a second of the provider's first appearance, and ends in time.
func (r record) wasOvertaken(port int, gap period) bool {
	first := slices.IndexFunc(r.lines, func(l line) bool {
		providers, _ := l.ports()
		return l.key == listKey && slices.Contains(providers, port)
	})
	return gap.from.Sub(r.lines[first].at) <= time.Second && gap.until.Sub(gap.from) < r.overtaken
}

func (p period) covers(inner period) bool {
	return !inner.from.Before(p.from) && !inner.until.After(p.until)
}

// gaps returns the periods in which the last list lacked a provider that an earlier one had.
func gaps(lines []line, port int, end time.Time) (found []period) {
	wasListed := false
	for _, l := range lines {
		if l.key != listKey {
			continue
		}
		providers, _ := l.ports()
		listed := slices.Contains(providers, port)
		if wasListed && !listed {
			found = append(found, period{l.at, end})
		} else if listed && !wasListed && len(found) > 0 {
			found[len(found)-1].until = l.at
		}
		wasListed = listed
	}
	return found
}
