package link

import (
	"cmp"
	"fmt"
	"strconv"
	"time"
)

// maxLeftOut is the number of names that are printed at a time. A comparison lists all.
const maxLeftOut = 20

// reporter prints the changes of a link's state.
type reporter struct {
	cfg Config

	linked     bool            // the first pass is complete
	troubled   bool            // a fault was printed, and its end was not
	notices    map[string]bool // those of the last survey by key; true: printed
	registered [2]int          // as printed last
	countedAt  time.Time
}

// report handles a survey. It prints a fault or an omission once, when two surveys in a row have it: a reconnect
// or a new token takes less time.
func (r *reporter) report(v *survey, now time.Time) {
	say := func(format string, args ...any) { r.cfg.Print(now.Format("15:04:05 ") + fmt.Sprintf(format, args...)) }
	notices := make(map[string]bool)
	due := func(key string) bool {
		printed, lasts := r.notices[key]
		notices[key] = lasts
		return lasts && !printed
	}
	var fault error // the first one that lasts
	for _, side := range sides() {
		if o := v.outages[side]; o != nil {
			name, till := r.cfg.Sides[side].String(), o.since.Add(r.cfg.Keep)
			if due("down " + side.String()) {
				say("%s does not answer; its %s stay until %s (%v)", name, copiesText(v.Copies[side.Other()]), till.Format(time.TimeOnly), o.reason)
			}
			if !now.Before(till) && due("expired "+side.String()) {
				say("%s still does not answer; its copies are removed", name)
			}
			if notices["down "+side.String()] {
				fault = cmp.Or(fault, fmt.Errorf("%s does not answer: %w", name, o.reason))
			}
		}
	}
	for _, f := range v.failures {
		if due("failure " + f.kind) {
			say("error, will retry: %v", f.err)
		}
		if notices["failure "+f.kind] {
			fault = cmp.Or(fault, f.err)
		}
	}
	r.troubled = r.troubled || fault != nil
	if len(v.failures) == 0 && v.Up == [2]bool{true, true} {
		r.reportProgress(v, now, say)
	}
	omitted := 0
	for _, text := range v.leftOut {
		if !due("left out " + text) {
			continue
		}
		if omitted++; omitted <= maxLeftOut {
			r.cfg.Print("left out: " + text)
		}
	}
	if omitted > maxLeftOut {
		r.cfg.Print(fmt.Sprintf("left out: %s more; --check lists them", Number(omitted-maxLeftOut)))
	}
	r.notices = notices
	if v.NotReady = fault; fault == nil && (!r.linked || r.troubled) {
		v.NotReady = ErrStarting
	}
	if r.cfg.Observe != nil {
		r.cfg.Observe(v.Status)
	}
}

// reportProgress handles a survey without faults.
func (r *reporter) reportProgress(v *survey, now time.Time, say func(string, ...any)) {
	counts := fmt.Sprintf("registered there: %s, here: %s", Number(v.Registered[There]), Number(v.Registered[Here]))
	switch {
	case v.pending && !r.linked:
		return
	case !r.linked:
		r.cfg.Print(fmt.Sprintf("linked %s: %s copied here, %s there",
			counted(v.Services, "service"), counted(v.Copies[Here], "instance"), Number(v.Copies[There])))
		if r.cfg.Hold > 0 {
			r.cfg.Print(fmt.Sprintf("holding %s: move the clients now. Until you stop this, a stopped instance stays listed for %v: do not deploy",
				counted(v.Copies[Here], "instance"), r.cfg.Hold))
		}
	case r.troubled:
		say("linked again")
		r.troubled, r.countedAt = false, now // a restarted server has no instances at first
		return
	case v.Registered == r.registered, now.Sub(r.countedAt) < 5*r.cfg.Interval:
		return
	}
	say("%s", counts)
	r.linked, r.troubled, r.registered, r.countedAt = true, false, v.Registered, now
}

// Number formats a count with separators, as in 8,200.
func Number(n int) string {
	text := strconv.Itoa(n)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}

func counted(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return Number(n) + " " + noun
}

func copiesText(n int) string {
	if n <= 1 {
		return "copies"
	}
	return Number(n) + " copies"
}
