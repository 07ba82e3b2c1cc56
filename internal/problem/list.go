package problem

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"rollcall/naming"
)

// repeated is the number of refused requests that suggests a program, and not a mistyped command.
const repeated = 3

// Row is a fault that has outlasted its delay.
type Row struct {
	Kind    *Kind
	Notice  bool // it is only a notice, whatever the severity of the code
	Subject Subject
	Since   time.Time
	Params  map[string]string // for the templates; those of the oldest source
	Count   int               // of sources
	// More, if it is not 0, makes this a count of further subjects in the namespace of the subject.
	More int
}

// List returns the conditions, by kind and the oldest first. Subjects beyond the first 100 of a kind are counted.
func (t *Table) List() (out []Row) {
	for _, k := range kinds {
		out = append(out, t.Select(k, func(Subject) bool { return true })...)
	}
	return out
}

// Select is [Table.List] for some subjects of one kind. match must not call the table.
func (t *Table) Select(k *Kind, match func(Subject) bool) (out []Row) {
	rest := make(map[Subject]int) // positions in out
	for n, r := range t.groups(k, match) {
		c := k.row(r.about, r.oldest.since)
		if n < maxListed {
			if k.Requests && r.reports < repeated {
				c.Notice = true
			}
			c.Params, c.Count = r.oldest.params(k), r.sources
			out = append(out, c)
			continue
		}
		c.Subject = Subject{Key: naming.ServiceKey{Namespace: r.about.Key.Namespace}, Config: r.about.Config}
		if _, counted := rest[c.Subject]; !counted {
			rest[c.Subject], out = len(out), append(out, c)
		}
		out[rest[c.Subject]].More++
	}
	return out
}

// Sources is [Table.Select] with one condition for each source of a subject, unsorted.
func (t *Table) Sources(k *Kind, match func(Subject) bool) (out []Row) {
	now := time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	for about, e := range t.shelves[k.index].entries {
		about.Source = ""
		if match(about) && e.shown(k, now) {
			c := k.row(about, e.since)
			c.Params, c.Count = e.params(k), 1
			out = append(out, c)
		}
	}
	return out
}

func (k *Kind) row(about Subject, since time.Time) Row {
	return Row{Kind: k, Notice: k.Notice, Subject: about, Since: since}
}

// group joins the sources of a subject.
type group struct {
	about            Subject
	oldest           entry
	sources, reports int
}

// groups returns the subjects that are shown, the oldest first.
func (t *Table) groups(k *Kind, match func(Subject) bool) []*group {
	now, groups := time.Now(), make(map[Subject]*group)
	t.mu.Lock()
	for about, e := range t.shelves[k.index].entries {
		if !e.shown(k, now) || !match(about) {
			continue
		}
		about.Source = ""
		r := groups[about]
		if r == nil {
			r = &group{about: about, oldest: *e}
			groups[about] = r
		}
		r.sources++
		r.reports += e.reports
		if e.since.Before(r.oldest.since) {
			r.oldest = *e
		}
	}
	t.mu.Unlock()
	return slices.SortedFunc(maps.Values(groups), func(a, b *group) int {
		return cmp.Or(a.oldest.since.Compare(b.oldest.since), a.about.Key.Compare(b.about.Key),
			cmp.Compare(a.about.Name, b.about.Name), cmp.Compare(a.about.Node, b.about.Node))
	})
}

// params returns the attributes that the templates use. The others are only for the log, which fewer people may read.
func (r *report) params(k *Kind) map[string]string {
	params := make(map[string]string)
	for _, a := range r.attrs {
		name := a.Key
		if name == "err" {
			name = "detail"
		}
		if Uses(k.Text, name) || Uses(k.Fix, name) {
			params[name] = a.Value.String()
		}
	}
	return params
}

// Uses reports whether a template has a placeholder.
func Uses(template, name string) bool {
	return strings.Contains(template, "{"+name+"}") || strings.Contains(template, "{"+name+":")
}
