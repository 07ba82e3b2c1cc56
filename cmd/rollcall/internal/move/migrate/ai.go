package migrate

import (
	"context"
	"slices"
	"strings"

	"rollcall/cmd/rollcall/internal/move/published"
	"rollcall/internal/ai/layout"
	"rollcall/internal/text/hint"
)

// omit reports an AI resource that is not copied. The importer counts it.
func (r *run) omit(namespace string, o published.Omission) {
	s := Subject{kindAI, namespace, o.Name}
	f := Finding{Subject: s, Result: ResultNotice, Text: "left out: " + o.Text, Fix: o.Fix}
	if o.Obstacle {
		f.Result = ResultDifferent
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.report.Findings = append(r.report.Findings, f)
}

// findNamesakes reports the MCP servers that were created at each side, and so have two IDs. Rollcall serves the
// older one.
func (r *run) findNamesakes(ctx context.Context, namespace string, from *published.Reader) error {
	want, err := from.Entries(ctx)
	if err != nil || len(want) == 0 {
		return err
	}
	to := published.NewReader(r.Rollcall, namespace)
	if _, err := to.List(ctx); err != nil {
		return err
	}
	have, err := to.Entries(ctx)
	for _, own := range have {
		hasName := func(e published.Entry) bool { return e.Name == own.Name }
		hasIndex := func(e published.Entry) bool { return e.Index == own.Index }
		if slices.ContainsFunc(want, hasName) && !slices.ContainsFunc(want, hasIndex) {
			r.find(Subject{kindAI, namespace, own.Name}, ResultDifferent,
				"Rollcall has another one with this name, and serves only the older of both",
				"delete it at the source, or run "+hint.Config("remove", own.Index)+r.ServerFlags)
		}
	}
	return err
}

// findUnreturned reports the versions of MCP servers and agents that Nacos 3.3 lacks, and whether the target is such
// a server. Their configurations are not written there.
func (r *run) findUnreturned(ctx context.Context, namespace string, from, to *published.Reader) (bool, error) {
	want, err := from.Entries(ctx)
	if err != nil || len(want) == 0 {
		return false, err
	}
	if hasLifecycle, err := to.HasLifecycle(ctx); !hasLifecycle {
		return false, err
	}
	have, err := to.Entries(ctx)
	if err != nil {
		return true, err
	}
	versions := make(map[string][]string)
	for _, e := range have {
		versions[e.Name] = e.Versions
	}
	for _, e := range want {
		for _, version := range e.Versions {
			if !slices.Contains(versions[e.Name], version) {
				r.find(Subject{kindAI, namespace, e.Name + " " + version}, ResultDifferent,
					"Nacos does not publish this version, and takes none as configurations",
					"release it at the Nacos server, as its application does when it moves")
			}
		}
	}
	return true, nil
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
