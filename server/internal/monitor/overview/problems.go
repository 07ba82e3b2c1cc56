package overview

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/message"
	"rollcall/internal/text/hint"
	"rollcall/internal/text/selection"
	"rollcall/naming"
	"rollcall/server/internal/service/registry"
)

// oldDrain is the age from which a drain without an end time may have been forgotten.
const oldDrain = time.Hour

// about returns a warning about a service. The text follows its name.
func about(code api.ProblemCode, k naming.ServiceKey, count int, text, fix *api.Message) api.Problem {
	p := message.Problem(code, message.About(k, text), fix)
	p.Namespace, p.Group, p.Service, p.Count = k.Namespace, k.Group, k.Name, count
	return p
}

// configsFlag is the limit of the configurations, in MB.
const configsFlag = "appconfig-limit"

func (r *Reporter) nearLimits() []registry.NearLimit {
	limits := r.from.Registry.NearLimits()
	live, most := r.from.Configs.Usage()
	if l := (registry.NearLimit{Flag: configsFlag, Used: int(live), Most: int(most)}); l.Warns() {
		return append(limits, l)
	}
	return limits
}

func limitProblems(limits []registry.NearLimit) (out []api.Problem) {
	percent := func(l registry.NearLimit) int { return 100 * l.Used / l.Most }
	slices.SortStableFunc(limits, func(a, b registry.NearLimit) int { return cmp.Compare(percent(b), percent(a)) })
	for _, l := range limits {
		used, limit := strconv.Itoa(l.Used), l.Most
		if strings.HasSuffix(l.Flag, "-mb") || l.Flag == configsFlag {
			used, limit = megabytes(int64(l.Used)), l.Most>>20
		}
		text := message.New("limit.cluster", "percent", percent(l), "flag", l.Flag, "used", used, "limit", limit)
		if l.Namespace != "" {
			text = message.New("limit.namespace", "namespace", l.Namespace, "percent", percent(l), "flag", l.Flag, "used", used, "limit", limit)
		}
		p := message.Problem(api.ProblemLimit, text, message.New("fix.raise-limit", "flag", l.Flag))
		p.Namespace, p.Subject = l.Namespace, l.Flag
		out = append(out, p)
	}
	return out
}

// services returns all services that a query selects.
func (r *Reporter) services(q registry.ServiceQuery) []api.ServiceRow {
	q.Size = math.MaxInt32 - 1
	return r.from.Registry.Services(q).Rows
}

// healthProblems returns the protected services, and then the others with unhealthy instances.
func (r *Reporter) healthProblems(visible naming.Visibility) (out []finding) {
	protected := make(map[naming.ServiceKey]bool)
	for _, s := range r.services(registry.ServiceQuery{State: api.ServiceProtected, Visible: visible}) {
		k := s.ServiceKey()
		protected[k] = true
		out = append(out, r.ofHealth(api.ProblemProtected, s, func() api.Problem {
			fix := message.New("fix.repair-instances", "command", hint.Service("explain", k))
			if service, _ := r.from.Registry.Service(k); service.FailsItsCheck() {
				fix = message.New("fix.review-check", "command", hint.Service("explain", k))
			}
			return about(api.ProblemProtected, k, s.Instances-s.Healthy,
				r.withCauses(k, message.New("service.protected", "healthy", s.Healthy, "total", s.Instances)), fix)
		}))
	}
	// A sorted query would visit all services.
	unhealthy := r.services(registry.ServiceQuery{State: api.ServiceUnhealthy, Visible: visible})
	for n := range unhealthy {
		r.leaveOutExpected(&unhealthy[n])
	}
	slices.SortStableFunc(unhealthy, func(a, b api.ServiceRow) int {
		return cmp.Or((b.Instances-b.Healthy)-(a.Instances-a.Healthy), a.Instances-b.Instances)
	})
	for _, s := range unhealthy {
		k := s.ServiceKey()
		if protected[k] || s.Healthy >= s.Instances {
			continue
		}
		out = append(out, r.ofHealth(api.ProblemUnhealthy, s, func() api.Problem {
			return about(api.ProblemUnhealthy, k, s.Instances-s.Healthy,
				r.withCauses(k, message.New("service.unhealthy", "count", s.Instances-s.Healthy, "total", s.Instances)),
				message.New("fix.list-causes", "command", hint.Service("explain", k)))
		}))
	}
	return out
}

// leaveOutExpected removes the drained and the starting instances from the counts of a service. Every deployment has
// those.
func (r *Reporter) leaveOutExpected(row *api.ServiceRow) {
	s, _ := r.from.Registry.Service(row.ServiceKey())
	for _, i := range s.Effective() {
		if s.OverrideOf(i).Drain() == nil && !i.Starting {
			continue
		}
		row.Instances--
		if i.Healthy {
			row.Healthy--
		}
	}
}

// ofHealth returns a notice if all unhealthy instances are about to expire, as in each deployment of an application
// that sends heartbeats and does not deregister.
func (r *Reporter) ofHealth(code api.ProblemCode, s api.ServiceRow, describe func() api.Problem) finding {
	f := ofService(code, s.ServiceKey(), describe)
	f.size = s.Instances
	if code == api.ProblemUnhealthy && s.Instances-s.Healthy <= r.from.History.State(f.about.Key).Expiring {
		f.severity = api.SeverityNotice
	}
	return f
}

// withCauses adds why instances of a service are unhealthy to the text of a problem.
func (r *Reporter) withCauses(k naming.ServiceKey, text *api.Message) *api.Message {
	return message.New("service.caused", "problem", text, "causes", r.from.Health.Causes(k))
}

// drainProblems reads the services that have overrides. The oldest drain is first.
func (r *Reporter) drainProblems(visible naming.Visibility, now time.Time) (out []api.Problem) {
	for _, row := range r.services(registry.ServiceQuery{State: api.ServiceOverridden, Visible: visible}) {
		if row.Disabled > 0 {
			s, _ := r.from.Registry.Service(row.ServiceKey())
			out = append(out, oldDrains(&s, now)...)
		}
	}
	slices.SortStableFunc(out, func(a, b api.Problem) int { return a.Since.Compare(b.Since) })
	return out
}

// oldDrains returns one problem if registered instances of a service have been drained for long, without an end time.
func oldDrains(s *naming.Service, now time.Time) []api.Problem {
	var oldest *naming.Drained
	var address string
	count := 0
	for _, i := range s.Instances {
		d := s.Overrides[i.Key()].Drain()
		if d == nil || !d.Until.IsZero() || now.Sub(d.Since) < oldDrain {
			continue
		}
		if count++; oldest == nil || d.Since.Before(oldest.Since) {
			oldest, address = d, selection.Address{IP: i.IP, Port: i.Port}.String()
		}
	}
	if oldest == nil {
		return nil
	}
	p := about(api.ProblemOldDrain, s.Key, count,
		message.New("service.old-drain", "count", count, "address", address, "since", oldest.Since, "actor", message.Actor(oldest.By)),
		message.New("fix.end-drain", "command", hint.Service("instance undrain", s.Key, hint.Quote(address))))
	p.Since = oldest.Since
	return []api.Problem{p}
}
