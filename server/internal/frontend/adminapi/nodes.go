package adminapi

import (
	"net/http"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/verdict"
	"rollcall/server/access"
)

func nodeRoutes() []route {
	return []route{
		legacy(inQuery, "GET", prefix+"nodes", access.ReadOperator, "State of all nodes", nodes),
		legacy(inQuery, "DELETE", prefix+"nodes/{node}", access.Admin, "Remove a dead node from Raft", removeNode),
		legacy(inQuery, "POST", prefix+"drain", access.Admin, "Move all clients to other nodes", setDrain),
		legacy(inQuery, "DELETE", prefix+"drain", access.Admin, "Accept clients again", setDrain),
		legacy(inQuery, "POST", prefix+"leave", access.Admin, "Remove this node from the cluster permanently", leave),
	}
}

// nodes returns the state of all nodes, and whether they agree.
func nodes(q *request, _ none) (api.Nodes, error) {
	nodes := q.Backend.Operator.Nodes()
	q.Backend.Operator.CompareNodes(nodes)
	// These states have different ages, so after a burst of writes their logs differ without a fault.
	if verdict.LogsDiffer(nodes) {
		nodes = q.Backend.Operator.Survey(q.Context())
	}
	return api.Nodes{Nodes: nodes}, nil
}

type nodePath struct {
	Node string `path:"node"`
}

func removeNode(q *request, at nodePath) (plainText, error) {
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

func leave(q *request, _ none) (plainText, error) {
	return begun(q.auditNode("", "left", q.Backend.Operator.Leave()))
}

func begun(err error) (plainText, error) {
	if err != nil {
		return "", released(&api.Error{Code: api.CodeConflict, Text: err.Error()})
	}
	return done, nil
}
