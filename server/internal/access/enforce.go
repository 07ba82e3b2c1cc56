package access

import (
	"cmp"
	"errors"

	"rollcall/naming"
)

// Attempt is a request for which the caller has no permission.
type Attempt struct {
	Permission  Permission
	Service     naming.ServiceKey // zero: it is about none
	From, Agent string            // address and program of the caller
	Request     string            // such as the method and the path
	Parameters  any               // without passwords and contents
}

// about names the service; empty: there is none.
func (a Attempt) about() string {
	if a.Service.Name == "" {
		return ""
	}
	return naming.Clip(a.Service.String())
}

// Refuse notes a refused request and returns the error for the caller. It is nil if this node only
// observes: then the request must be served.
func (g *Guard) Refuse(c *Caller, a Attempt) error {
	why := cmp.Or(g.Unsure(), c.rights().why)
	reason := "no permission"
	if !why.Known {
		reason = "no login"
		if why != errLogin && (why.Reason != ReasonAddress || why == errGuesses || why == errOperator) {
			reason = "invalid login"
		}
	}
	g.denied.WithLabelValues(reason).Inc()
	served := g.observes(c, a.Permission)
	g.report.add(c.Name, reason, a, served)
	if served {
		return nil
	}
	g.refusals.Add(reason, a.From)
	g.audit(string(a.Permission), c.Name, a.From, a.about(), why,
		"route", clipAudited(a.Request), "parameters", a.Parameters, c.auditID())
	return why
}

// asClient returns the caller for the call of a client.
func (g *Guard) asClient(c *Caller) *Caller {
	if !g.cfg.ObserveClients {
		return c
	}
	return &Caller{
		Name: c.Name, id: c.id, expires: c.expires, secret: c.secret, changes: c.changes, observed: true,
		find: func() rights { return *c.rights() },
	}
}

// observes reports whether the lack of a permission is only reported.
func (g *Guard) observes(c *Caller, p Permission) bool {
	switch p {
	case LoggedIn, ReadService, WriteService, Publish, ReadConfig, WriteConfig:
		return g.cfg.Observe || c.observed
	default:
		return g.cfg.Observe
	}
}

// Knows reports whether a caller has any permission. Such callers may see more than strangers.
func (g *Guard) Knows(c *Caller) bool {
	return g.observes(c, LoggedIn) || c.May(LoggedIn, naming.ServiceKey{})
}

// Observes reports whether the guard only records refusals, and serves every request.
func (g *Guard) Observes() bool { return g.cfg.Observe }

// ObservesClients reports whether the guard serves every call of a client.
func (g *Guard) ObservesClients() bool { return g.cfg.Observe || g.cfg.ObserveClients }

// Secured reports whether clients are expected to log in.
func (g *Guard) Secured() bool {
	restricted := g.cfg.Anonymous == AnonymousNone || g.cfg.Anonymous == AnonymousRead
	return !g.cfg.Observe && (restricted || g.closed())
}

// Visible returns which services a list may show to a caller.
func (g *Guard) Visible(c *Caller) naming.Visibility {
	if g.observes(c, ReadService) || c.May(ReadService, naming.ServiceKey{Namespace: "*", Group: "*", Name: "*"}) {
		return naming.AllVisible()
	}
	return naming.VisibleIf(func(k naming.ServiceKey) bool { return c.May(ReadService, k) })
}

// Refused returns the reason for a refusal, if err is one.
func Refused(err error) (*RefusedError, bool) { return errors.AsType[*RefusedError](err) }
