package history

import (
	"math"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
)

const (
	day           = 24 * time.Hour
	maxMarks      = 30
	mergeTime     = time.Minute // within which drains, or new versions, share a mark
	maxValueBytes = 64          // of the metadata in a mark
)

// scale is the resolution of a series.
type scale struct {
	step   time.Duration
	length int
}

func hourScale() scale { return scale{time.Minute, 60} }
func dayScale() scale  { return scale{15 * time.Minute, 96} }

// slot numbers the steps. It wraps after 45 days, long after a bucket has expired.
func (c scale) slot(t time.Time) uint16 { return uint16(t.UnixNano() / int64(c.step)) } //nolint:gosec // see above

// bucket has the healthy instances in traffic during one step. First is their number at its start.
type bucket struct{ Slot, First, Low, High, Restarts uint16 }

// series has the buckets of the steps in which something has changed, the oldest first.
type series []bucket

func clamp(n int) uint16 { return uint16(min(max(n, 0), math.MaxUint16)) } //nolint:gosec // it is in range

// appendUpTo is append for a list with a limit. It reserves no more than that, and drops the first element at the limit.
func appendUpTo[T any](limit int, list []T, element T) []T {
	switch {
	case len(list) >= limit:
		list = slices.Delete(list, 0, 1)
	case len(list) == cap(list):
		list = append(make([]T, 0, min(2*len(list)+1, limit)), list...)
	}
	return append(list, element)
}

// record notes that the number of instances has gone from before to count.
func (s series) record(c scale, now time.Time, before, count, restarts int) series {
	if slot := c.slot(now); len(s) == 0 || s[len(s)-1].Slot != slot {
		first := clamp(before)
		s = appendUpTo(c.length, s.expire(c, now), bucket{Slot: slot, First: first, Low: first, High: first})
	}
	b := &s[len(s)-1]
	b.Low, b.High, b.Restarts = min(b.Low, clamp(count)), max(b.High, clamp(count)), clamp(int(b.Restarts)+restarts)
	return s
}

// expire drops the buckets that are too old, or in the future because the clock was set back.
func (s series) expire(c scale, now time.Time) series {
	s = slices.DeleteFunc(s, func(b bucket) bool { return int(c.slot(now)-b.Slot) >= c.length })
	if len(s) == 0 {
		return nil
	}
	return s
}

// buckets fills the steps without a change, going back from the present count.
func (s series) buckets(c scale, now time.Time, count int) []api.TimelineBucket {
	s = slices.Clone(s).expire(c, now)
	out := make([]api.TimelineBucket, c.length)
	for age := range c.length {
		b := api.TimelineBucket{Low: count, High: count, Last: count}
		if last := len(s) - 1; last >= 0 && int(c.slot(now)-s[last].Slot) == age {
			b.Low, b.High, b.Restarts = int(s[last].Low), int(s[last].High), int(s[last].Restarts)
			count, s = int(s[last].First), s[:last]
		}
		out[c.length-1-age] = b
	}
	return out
}

type markKind uint8

const (
	markPublication markKind = iota
	markDrain
	markVersion
)

// mark is an [api.TimelineMark] in 32 bytes.
type mark struct {
	Unix    uint32
	Count   uint16
	Kind    markKind
	Version int64
	Value   string // of a publication: see configValue
}

func (m mark) time() time.Time { return time.Unix(int64(m.Unix), 0).UTC() }

// configValue joins the parts of a name with a character that none of them can have.
func configValue(k naming.ServiceKey) string { return k.Namespace + "\n" + k.Group + "\n" + k.Name }

func (m mark) describe() api.TimelineMark {
	out := api.TimelineMark{Time: m.time(), Count: int(m.Count)}
	switch m.Kind {
	case markPublication:
		namespace, rest, _ := strings.Cut(m.Value, "\n")
		group, dataID, _ := strings.Cut(rest, "\n")
		out.Kind, out.Version = api.MarkPublication, m.Version
		out.Config = &api.ConfigName{Namespace: namespace, Group: group, DataID: dataID}
	case markDrain:
		out.Kind, out.Value = api.MarkDrain, m.Value
	case markVersion:
		out.Kind, out.Value = api.MarkVersion, m.Value
	}
	return out
}

// timeline is the past of one service.
type timeline struct {
	InTraffic int
	Hour, Day series
	Marks     []mark
}

// record notes that the number of healthy instances in traffic has gone from before to count.
func (l *timeline) record(now time.Time, before, count, restarts int) {
	if count != before || restarts > 0 {
		l.Hour = l.Hour.record(hourScale(), now, before, count, restarts)
		l.Day = l.Day.record(dayScale(), now, before, count, restarts)
	}
}

// mark adds a mark, and drops the oldest one at the limit.
func (l *timeline) mark(at time.Time, m mark) {
	m.Unix, m.Count = uint32(at.Unix()), 1 //nolint:gosec // until 2106
	if last := len(l.Marks) - 1; last >= 0 && m.Kind != markPublication {
		if before := l.Marks[last]; before.Kind == m.Kind && at.Sub(before.time()) < mergeTime {
			m.Unix, m.Count, l.Marks = before.Unix, clamp(int(before.Count)+1), l.Marks[:last]
		}
	}
	l.Marks = appendUpTo(maxMarks, l.Marks, m)
}

func (l *timeline) expire(now time.Time) {
	l.Hour, l.Day = l.Hour.expire(hourScale(), now), l.Day.expire(dayScale(), now)
	l.Marks = slices.DeleteFunc(l.Marks, func(m mark) bool { return now.Sub(m.time()) > day })
}

// gap is a time that the history does not cover.
type gap struct{ From, To time.Time }

// Timeline returns the past of a service for a valid period. It has the publications that readable accepts.
func (t *Tracker) Timeline(k naming.ServiceKey, period string, readable naming.Visibility) api.Timeline {
	l, healthy, gaps := t.timelineOf(k)
	c, s, now := hourScale(), l.Hour, time.Now().UTC()
	if period == api.PeriodDay {
		c, s = dayScale(), l.Day
	}
	out := api.Timeline{
		Start: now.Truncate(c.step).Add(time.Duration(1-c.length) * c.step), Now: now, StepSeconds: int(c.step.Seconds()),
		Buckets: s.buckets(c, now, healthy), Marks: []api.TimelineMark{},
	}
	for n := range out.Buckets {
		from := out.Start.Add(time.Duration(n) * c.step)
		if slices.ContainsFunc(gaps, func(g gap) bool { return !from.Before(g.From) && !from.Add(c.step).After(g.To) }) {
			out.Buckets[n] = api.TimelineBucket{Unobserved: true}
		}
	}
	for _, m := range l.Marks {
		d := m.describe()
		isVisible := d.Config == nil || readable.Shows(d.Config.ConfigKey())
		if isVisible && !d.Time.Before(out.Start) {
			out.Marks = append(out.Marks, d)
		}
	}
	slices.SortStableFunc(out.Marks, func(a, b api.TimelineMark) int { return a.Time.Compare(b.Time) })
	return out
}

// timelineOf returns a copy of a timeline, its present count, and the times that it does not cover.
func (t *Tracker) timelineOf(k naming.ServiceKey) (l timeline, healthy int, gaps []gap) {
	t.lockCurrent()
	defer t.mu.Unlock()
	if t.began.IsZero() {
		return l, 0, []gap{{To: time.Now().Add(day)}}
	}
	if s := t.all[k]; s != nil {
		l = s.Timeline
		healthy = s.healthy()
		l.Hour, l.Day, l.Marks = slices.Clone(l.Hour), slices.Clone(l.Day), slices.Clone(l.Marks)
	}
	return l, healthy, slices.Clone(t.gaps)
}
