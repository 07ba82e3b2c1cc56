package migrate

import (
	"strings"

	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/ai/layout"
)

// omit reports an AI resource that is not copied. The importer counts it.
func (r *run) omit(namespace string, o published.Omission) {
	s := Subject{kindAI, namespace, o.Name}
	f := Finding{Subject: s, Result: ResultNotice, Text: "left out: " + o.Text, Fix: o.Fix}
	if o.Obstacle {
		f.Result = ResultDifferent
	}
	r.addCounted(f)
}

// addCounted adds a finding that an importer counts.
func (r *run) addCounted(f Finding) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Findings = append(r.report.Findings, f)
}

// noteAgentEndpoints reports the running endpoints that Nacos 3.3 keeps in one service for all versions of an agent.
// Rollcall has a service for each version, so the copies of a link have no effect.
func (r *run) noteAgentEndpoints(svc service) {
	isConverted := svc.key.Group == layout.AgentEndpoints && strings.HasPrefix(svc.key.Name, "rad-") &&
		!strings.Contains(svc.key.Name, "::")
	if isConverted && len(svc.instances) > 0 {
		r.find(Subject{kindAI, svc.key.Namespace, svc.key.Grouped()}, ResultNotice,
			"callers at the other side of a link do not get these endpoints of an agent, only the URL in its card",
			"run the agent at both sides until its callers have moved")
	}
}
