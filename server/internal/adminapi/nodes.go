package adminapi

import (
	"net/http"

	"rollcall/api"
)

// nodes returns the state of all nodes, and whether they agree.
func nodes(q *request) (any, error) {
	nodes := q.Backend.Operator.Nodes()
	q.Backend.Operator.CompareNodes(nodes)
	return api.Nodes{Nodes: nodes}, nil
}

func removeNode(q *request) (any, error) {
	return "ok\n", q.Backend.Operator.RemoveNode(q.Context(), q.Params["node"])
}

// setDrain and leave return before the node has done what they ask for.
func setDrain(q *request) (any, error) {
	return begun(q.Backend.Operator.Drain(q.Method == http.MethodPost))
}

func leave(q *request) (any, error) { return begun(q.Backend.Operator.Leave()) }

func begun(err error) (any, error) {
	if err != nil {
		return line(http.StatusConflict, err.Error()), nil
	}
	return "ok\n", nil
}
