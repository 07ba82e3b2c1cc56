package overview

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"rollcall/api"
	"rollcall/internal/hint"
	"rollcall/internal/message"
	"rollcall/naming"
	"rollcall/server/appconfig"
	"rollcall/server/internal/cluster/fanout"
	"rollcall/server/internal/monitor/history"
)

// maxChanges is the number of publications that a problem lists as changed before.
const maxChanges = 3

// calledTroubles returns the troubles of the services that have callers at this node.
func (r *Reporter) calledTroubles() []history.Trouble {
	return slices.DeleteFunc(r.from.History.Troubles(), func(t history.Trouble) bool { return !r.from.Outages.Called(t.Service) })
}

// troubleProblems returns the services with lost or restarting instances, those with the most first. A loss that may be
// a scale-down is a notice. If any namespace is marked as production, so is each trouble in the others.
func (r *Reporter) troubleProblems(shares []fanout.Answer[share], visible func(naming.ServiceKey) bool) (out []finding) {
	var all []history.Trouble
	witnesses := make(map[naming.ServiceKey][]string)
	for _, s := range shares {
		all = append(all, s.Value.Troubles...)
		for _, t := range s.Value.Troubles {
			witnesses[t.Service] = append(witnesses[t.Service], s.Node)
		}
	}
	if len(all) == 0 {
		return nil
	}
	slices.SortStableFunc(all, func(a, b history.Trouble) int { return cmp.Or(b.Count-a.Count, a.Service.Compare(b.Service)) })
	production := make(map[string]bool)
	for _, n := range r.from.Registry.Namespaces() {
		if n.Production {
			production[n.ID] = true
		}
	}
	type key struct {
		code    api.ProblemCode
		service naming.ServiceKey
	}
	listed := make(map[key]bool)
	for _, t := range all {
		if listed[key{t.Code, t.Service}] || visible != nil && !visible(t.Service) {
			continue
		}
		listed[key{t.Code, t.Service}] = true
		f := ofService(t.Code, t.Service, func() api.Problem { return troubleProblem(t) })
		f.instances, f.witnesses = t.Count, witnesses[t.Service]
		if t.Code == api.ProblemInstancesLost && !t.Deregisters || len(production) > 0 && !production[t.Service.Namespace] {
			f.severity = api.SeverityNotice
		}
		out = append(out, f)
	}
	return out
}

func troubleProblem(t history.Trouble) api.Problem {
	since, events := t.Since.UTC(), hint.Service("events", t.Service)
	text := message.New("service.restarting", "count", t.Count, "address", t.Address, "since", since)
	fix := message.New("fix.stop-restarts", "events", events)
	if t.Code == api.ProblemInstancesLost {
		text = message.New("service.lost", "inTraffic", t.InTraffic, "count", t.Count, "since", since)
		if !t.Deregisters {
			text = message.New("service.lost-or-scaled", "problem", text)
		}
		fix = message.New("fix.replace-lost", "events", events, "dismiss", hint.Service("service dismiss", t.Service))
	}
	p := about(t.Code, t.Service, t.Count, text, fix)
	p.Since = since
	return p
}

// unjudgedProblems names the nodes that have subscribers, and are too old to report lost instances. It is a notice,
// because mixed-versions already warns.
func unjudgedProblems(shares []fanout.Answer[share]) []api.Problem {
	var nodes []string
	for _, s := range shares {
		if s.Value.TracksOutages && !s.Value.KeepsHistory && s.Value.Subscriptions > 0 {
			nodes = append(nodes, s.Node)
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	p := message.Problem(api.ProblemIncomplete, message.New("cluster.no-history", "nodes", nodes), message.New("fix.finish-upgrade"))
	p.Count, p.Severity = len(nodes), api.SeverityNotice
	return []api.Problem{p}
}

// IsIncident reports whether problems with a code are about instances that have ended.
func IsIncident(code api.ProblemCode) bool {
	return code == api.ProblemNoInstances || code == api.ProblemInstancesLost || code == api.ProblemInstancesRestarting
}

// addChanges gives each incident the publications that preceded it, as far as the reader may see them. If one of them
// can be undone, its command leads the fix.
func (r *Reporter) addChanges(problems []api.Problem, reader Reader) []api.Problem {
	histories, ends := r.histories(), sync.OnceValue(r.from.History.FirstEnds)
	for n := range problems {
		p := &problems[n]
		if !IsIncident(p.Code) || p.Service == "" {
			continue
		}
		svc := naming.ServiceKey{Namespace: p.Namespace, Group: p.Group, Name: p.Service}
		changes := slices.DeleteFunc(r.from.History.ChangedBefore(svc, reader.Services), func(c api.PrecedingChange) bool {
			return reader.Configs != nil && !reader.Configs(c.ConfigKey())
		})
		if len(changes) == 0 {
			continue
		}
		p.ChangedBefore = new(api.ChangedBefore)
		var fix *api.Message
		suspects := suspectsOf(changes, histories, ends())
		for _, c := range suspects[:min(len(suspects), maxChanges)] {
			text := changeText(&c, svc)
			c.Text, c.TextMessage = message.Text(text), text.Encode()
			p.ChangedBefore.Items = append(p.ChangedBefore.Items, c)
			if undo := undoCommand(&c); undo != "" && fix == nil {
				fix = message.New("fix.undo-change", "version", c.Version, "config", c.DataID, "command", undo,
					"batch", batchFix(c.Batch), "otherwise", p.RemedyMessage.Decode())
			}
		}
		if fix != nil {
			p.Remedy, p.RemedyMessage = message.Text(fix), fix.Encode()
		}
	}
	return problems
}

// histories returns a function that reads the history of each configuration once.
func (r *Reporter) histories() versionsOf {
	read := make(map[api.ConfigName][]*appconfig.Version)
	return func(name api.ConfigName) []*appconfig.Version {
		if _, found := read[name]; !found {
			read[name], _ = r.from.Configs.History(name.ConfigKey()) // the problem undecryptable reports an error
		}
		return read[name]
	}
}

func batchFix(b api.Batch) *api.Message {
	if b.ID == "" {
		return nil
	}
	return message.New("fix.undo-batch", "count", b.Size, "command", "rollcall appconfig undo "+b.ID)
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
