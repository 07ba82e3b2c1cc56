package explain

import (
	"context"
	"maps"
	"slices"

	"rollcall/api"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/monitor/events"
	"rollcall/server/internal/request/panics"
)

// survey has what all pages of an answer share. Making it takes the events of all nodes. It is immutable.
type survey struct {
	subjects subjects
	keys     []string   // sorted
	history  api.Events // without its items, which the subjects have
	summary  *api.Message
	access   []access // of its caller, to each service that the survey has considered
}

// surveyKey has the parts of a question that decide its survey, apart from the caller.
type surveyKey struct {
	service naming.ServiceKey
	address selection.Address
	cluster string
	removed bool
}

// access is the result of [Question.Visible] and [Question.Identified] for a service.
type access struct {
	service             naming.ServiceKey
	visible, identified bool
}

func accessOf(q Question, k naming.ServiceKey) access {
	return access{k, q.Visible.Shows(k), q.Identified.Shows(k)}
}

// survey finds the subjects of a question, or returns those of an earlier page if its caller had the same access. It adds
// to gathered the facts that it can collect meanwhile.
func (x *Explainer) survey(ctx context.Context, asked Question, gathered map[naming.ServiceKey]*gathering) (*survey, error) {
	key := surveyKey{service: asked.Service, cluster: asked.Cluster, removed: asked.Removed}
	if asked.Address != nil {
		key.address = *asked.Address
	}
	differs := func(a access) bool { return a != accessOf(asked, a.service) }
	if recent, found := x.surveys.Get(key, asked.After); found && !slices.ContainsFunc(recent.access, differs) {
		return recent, nil
	}
	out, q := &survey{access: []access{accessOf(asked, asked.Service)}}, asked
	q.Visible = naming.VisibleIf(func(k naming.ServiceKey) bool {
		a := accessOf(asked, k)
		out.access = append(out.access, a)
		return a.visible
	})
	subjects, total := x.present(q)
	// With a service and an address, the facts do not depend on the events: a silent node delays both at once.
	var early panics.WaitGroup
	if q.Service.Name != "" && q.Address != nil {
		g, present := new(gathering), slices.Collect(maps.Values(subjects))
		gathered[q.Service] = g
		early.Go(func() { *g = x.gather(ctx, asked, q.Service, present, []selection.Address{*q.Address}) })
	}
	history, err := x.history(ctx, q)
	early.Wait()
	if err != nil {
		return nil, err
	}
	for n := range history.Items {
		events.HideClient(&history.Items[n], q.Identified)
	}
	x.addHistory(q, subjects, history.Items)
	if len(subjects) == 0 && !q.Removed {
		if err := x.addUnknown(q, subjects, history); err != nil {
			return nil, err
		}
	}
	x.addStored(subjects)
	out.summary = summary(q, subjects, total, history.Next != "")
	if q.Removed {
		subjects = subjects.removed()
	}
	history.Items = nil
	out.subjects, out.keys, out.history = subjects, slices.Sorted(maps.Keys(subjects)), history
	x.surveys.Keep(key, out, len(out.keys))
	return out, nil
}
