package access

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"

	"rollcall/consistency"
)

// auditor implements [consistency.Auditor] for one request.
type auditor struct {
	notes func(consistency.Author, consistency.Note)
	wrote atomic.Bool
}

// Attribute returns a context that names the caller as the author of its changes. The gate does so for
// permissions that write; a handler with another permission calls it before it writes.
func (p *Pass[B]) Attribute(ctx context.Context) context.Context {
	permission, agent := p.request.Permission, p.request.Credentials.Agent
	a := consistency.Author{Actor: p.Actor(), User: p.Caller().Name, Agent: agent, Publishes: permission == Publish, Auditor: &p.auditor}
	a.UserID = p.Caller().id
	a.Address, _, _ = net.SplitHostPort(p.request.Credentials.From)
	atEveryStart := permission == Publish || permission == WriteConfig
	a.Routine = atEveryStart && !isTool(agent) || permission == WriteService && strings.Contains(strings.ToLower(agent), "nacos")
	return consistency.WithAuthor(ctx, a)
}

// auditID returns the stable id for the audit log, which omits the empty attribute of a local user.
func (c *Caller) auditID() slog.Attr {
	if c.id == "" {
		return slog.Attr{}
	}
	return slog.String("callerId", c.id)
}

// isTool reports whether an agent is a program that people operate.
func isTool(agent string) bool {
	for _, name := range [...]string{"Rollcall:", "Mozilla/", "curl/", "Wget/", "HTTPie/", "PostmanRuntime/"} {
		if strings.HasPrefix(agent, name) {
			return true
		}
	}
	return false
}

// Note implements [consistency.Auditor].
func (r *auditor) Note(a consistency.Author, n consistency.Note) {
	r.Wrote()
	if r.notes != nil {
		r.notes(a, n)
	}
}

// Wrote implements [consistency.Auditor].
func (r *auditor) Wrote() { r.wrote.Store(true) }

// noteRequest gives a line to a request that has changed only this node, such as its log level.
func (p *Pass[B]) noteRequest(ctx context.Context) {
	if p.request.Permission == WriteOperator && !p.auditor.wrote.Load() {
		d := p.request.Describe()
		consistency.Audit(ctx, consistency.Note{Key: consistency.RecordKey{Collection: consistency.CollectionRequests, Name: d.Name}, Action: "served", After: d.About})
	}
}
