package adminapi

import (
	"net/http"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/verdict"
)

// nodes returns the state of all nodes, and whether they agree.
func nodes(q *request) (any, error) {
	nodes := q.Backend.Operator.Nodes()
	q.Backend.Operator.CompareNodes(nodes)
	// These states have different ages, so after a burst of writes their logs differ without a fault.
	if verdict.LogsDiffer(nodes) {
		nodes = q.Backend.Operator.Survey(q.Context())
	}
	return api.Nodes{Nodes: nodes}, nil
}

func removeNode(q *request) (any, error) {
	return "ok\n", q.auditNode(q.Params["node"], "removed", q.Backend.Operator.RemoveNode(q.Context(), q.Params["node"]))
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
func setDrain(q *request) (any, error) {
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

func leave(q *request) (any, error) {
	return begun(q.auditNode("", "left", q.Backend.Operator.Leave()))
}

func begun(err error) (any, error) {
	if err != nil {
		return line(http.StatusConflict, err.Error()), nil
	}
	return "ok\n", nil
}
