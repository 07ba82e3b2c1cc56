package client

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/verdict"
)

// Overview returns the problems of the cluster with their remedies, its counts and its nodes. It needs no quorum.
//
// A node of an earlier release has no such route. Then complete is false, and the overview has only the
// nodes and their problems, from states that can be some seconds old. Before it reports that logs differ,
// it asks again for up to three seconds.
func (c *Admin) Overview(ctx context.Context) (o api.Overview, complete bool, err error) {
	o, err = callAPI[api.Overview](ctx, c, http.MethodGet, "overview", nil, nil)
	if !LacksRoute(err) {
		return o, err == nil, err
	}
	first, err := c.Nodes(ctx)
	if err != nil {
		return o, false, err
	}
	nodes := first
	for renewed := time.Now().Add(legacyStateAge); verdict.LogsDiffer(nodes) && time.Now().Before(renewed); {
		select {
		case <-ctx.Done(): // the next call fails
		case <-time.After(legacyStateAge / 6):
		}
		if nodes, err = c.Nodes(ctx); err != nil {
			return o, false, err
		}
		discountWrites(first, nodes)
	}
	return verdict.Overview(nodes, nil), false, nil
}

// legacyStateAge is the time after which a node has renewed or dropped the states of all its peers.
const legacyStateAge = 3 * time.Second

// discountWrites removes from the later states the differences that come from writes between two states of
// different ages. A follower is only ahead if the leader has not reached its earlier index, and only lags by
// what it lacks of the leader's earlier log.
func discountWrites(earlier, later []api.NodeState) {
	indexes := make(map[string]uint64)
	for _, n := range earlier {
		indexes[n.Name] = n.LastIndex
	}
	at := slices.IndexFunc(later, func(n api.NodeState) bool { return n.Role == "leader" })
	if at < 0 {
		return
	}
	leader := later[at]
	for k, n := range later {
		limit := max(indexes[n.Name], leader.LastIndex)
		later[k].LastIndex, later[k].AppliedIndex = min(n.LastIndex, limit), min(n.AppliedIndex, limit)
		later[k].Lag = min(n.Lag, max(indexes[leader.Name], n.AppliedIndex)-n.AppliedIndex)
	}
}

// Lasting reports whether repeating a call cannot help: a server has refused the request or its login, or
// lacks the route. Errors of the network and of a node that starts or stops are not lasting.
func Lasting(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.status < http.StatusInternalServerError && refused.status != http.StatusTooManyRequests
}
