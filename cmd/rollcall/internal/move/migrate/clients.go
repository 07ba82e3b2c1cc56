package migrate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

// checkClients reports what keeps clients from moving. These are notices: they do not concern the stored data.
func (r *run) checkClients(ctx context.Context) {
	notice := func(text, fix string) { r.find(Subject{Kind: kindClients}, ResultNotice, text, fix) }
	state, err := r.nacos.api.State(ctx)
	if err != nil {
		notice("the version of the Nacos server is unknown: "+err.Error(), "check that it is 2.1.1 or later, which a link needs")
	}
	if state.LacksBatches() {
		notice("Nacos "+state.Version+" has no batch registration, so a link cannot copy instances to it",
			"upgrade it to 2.2 or later, or run rollcall link with --one-way and move the callers first")
	}
	ids, err := r.source.api.ClientIDs(ctx)
	if err != nil {
		notice("the clients could not be listed: "+err.Error(), "check their versions yourself: clients of 1.x move only by a restart")
	}
	var legacy []string
	for _, id := range ids {
		if address, ok := strings.CutSuffix(id, "#true"); ok {
			legacy = append(legacy, address)
		}
	}
	if slices.Sort(legacy); len(legacy) > 0 {
		notice(fmt.Sprintf("clients that use HTTP, as 1.x does, have no connection that could be moved: %d, such as %s",
			len(legacy), strings.Join(legacy[:min(len(legacy), 5)], ", ")), "move them by a restart")
	}
	switch {
	case err == nil && !slices.ContainsFunc(ids, func(id string) bool { return !strings.HasSuffix(id, "#false") }):
	case r.Back && state.Auth != "false":
		notice("a Nacos server that checks credentials refuses the tokens that clients have from Rollcall", "move the clients by a restart")
	case !r.Back && r.mayRefuseClients(ctx):
		notice("Rollcall is not known to observe clients, so it may refuse those without credentials or with a token of Nacos",
			"start the nodes with --auth observe-clients until all clients have moved")
	}
}

// mayRefuseClients reports whether Rollcall does not observe clients. It is false for a caller that may not see that.
func (r *run) mayRefuseClients(ctx context.Context) bool {
	overview, err := r.here.Call(ctx, endpoint.GetOverview, nil, nil)
	observes := slices.ContainsFunc(overview.Notices, func(p api.Problem) bool { return p.Code == api.ProblemAuthObserve })
	return !denied(err) && !overview.Partial && !observes
}
