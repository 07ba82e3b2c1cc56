package adminapi

import (
	"errors"
	"net/http"
	"slices"

	"rollcall/server/internal/monitor/overview"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/server/internal/access"
	"rollcall/server/internal/cluster/fanout"
)

func nodeRoutes() []route {
	return []route{
		formStyle(inQuery, endpoint.ListNodes, access.ReadOperator, "State of all nodes", nodes),
		formStyle(inQuery, endpoint.RemoveNode, access.Admin, "Remove a dead node from Raft", removeNode),
		formStyle(inQuery, endpoint.Drain, access.WriteOperator, "Move all clients to other nodes", setDrain),
		formStyle(inQuery, endpoint.Undrain, access.WriteOperator, "Accept clients again", setDrain),
		call(endpoint.DrainNode, access.WriteOperator,
			"Move all clients of any node to the other nodes", setNodeDrain, anytime),
		call(endpoint.UndrainNode, access.WriteOperator, "Let any node accept clients again", setNodeDrain, anytime),
		formStyle(inQuery, endpoint.Leave, access.Admin, "Remove this node from the cluster permanently", leave),
	}
}

// nodes returns the state of all nodes, and whether they agree.
func nodes(q *request, _ none) (api.Nodes, error) {
	nodes := q.Backend.Operator.Nodes()
	q.Backend.Operator.CompareNodes(nodes)
	// These states have different ages, so after a burst of writes their logs differ without a fault.
	if overview.LogsDiffer(nodes) {
		nodes = q.Backend.Operator.Survey(q.Context())
	}
	return api.Nodes{Nodes: nodes}, nil
}

func removeNode(q *request, at endpoint.NodePath) (plainText, error) {
	return done, q.auditNode(at.Node, "removed", q.Backend.Operator.RemoveNode(q.Context(), at.Node))
}

// auditNode adds the change of a node to the audit, unless it has failed with err. It returns err. An
// empty name stands for this node.
func (q *request) auditNode(node, action string, err error) error {
	if err == nil {
		consistency.Audit(q.Context(), consistency.Note{Key: consistency.RecordKey{Collection: consistency.CollectionNodes, Name: node}, Action: action})
	}
	return err
}

// setDrain and leave return before the node has done what they ask for.
func setDrain(q *request, _ none) (plainText, error) {
	on, action := q.Method == http.MethodPost, "undrained"
	if on {
		action = "drained"
	}
	if slices.ContainsFunc(q.Backend.Operator.Nodes(), func(n api.NodeState) bool { return n.Self && n.Draining == on }) {
		consistency.AuditUnchanged(q.Context())
		return begun(q.Backend.Operator.Drain(on))
	}
	return begun(q.auditNode("", action, q.Backend.Operator.Drain(on)))
}

// setNodeDrain returns before the clients have moved.
func setNodeDrain(q *request, at api.NodeQuery, _ none) (none, error) {
	if err := q.knownNode(at.Node); err != nil {
		return none{}, err
	}
	on, action := q.Method == http.MethodPost, "undrained"
	if on {
		action = "drained"
	}
	changed, err := q.Backend.Operator.DrainNode(q.Context(), at.Node, on)
	switch {
	case err != nil:
		return none{}, nodeDrainError(err)
	case !changed:
		consistency.AuditUnchanged(q.Context())
		return none{}, nil
	}
	return none{}, q.auditNode(at.Node, action, nil)
}

func nodeDrainError(err error) error {
	e := &api.Error{Code: api.CodeConflict, Field: "node", Text: err.Error()}
	switch {
	case isUnknownOutcome(err):
		return err
	case errors.Is(err, consistency.ErrUnreachable):
		e.Code, e.Reason, e.Hint = api.CodeUnavailable, api.ReasonNodeUnreachable, "start or reconnect the node; rollcall node list shows its state"
	case errors.Is(err, fanout.ErrOutdated):
		e.Reason, e.Hint = api.ReasonNodeOutdated, "until then, rollcall node drain and rollcall node undrain call the node directly"
	}
	return e
}

func leave(q *request, _ none) (plainText, error) {
	return begun(q.auditNode("", "left", q.Backend.Operator.Leave()))
}

func begun(err error) (plainText, error) {
	if err != nil {
		return "", released(&api.Error{Code: api.CodeConflict, Text: err.Error()})
	}
	return done, nil
}
