package adminapi

import (
	"fmt"
	"net/http"
	"strings"

	"rollcall/server/internal/frontend/web"
)

func livez(*request) (any, error) { return "ok\n", nil }

// readyz answers 200 also if there are warnings: registrations must reach a node that shows no lists
// yet or cannot use its persistent data, and one node with a closed port must not take all others out
// of traffic.
func readyz(q *request) (any, error) {
	if err := q.Backend.Registry.AcceptsClients(); err != nil {
		return line(http.StatusServiceUnavailable, err.Error()), nil
	}
	var text strings.Builder
	_, _ = text.WriteString("ok\n")
	if q.Backend.Registry.ListsReady() != nil {
		_, _ = text.WriteString("warning: lists are not shown until clients had time to register again after a crash\n")
	}
	for _, n := range q.Backend.Operator.Nodes() {
		if n.Self {
			for _, fault := range n.Faults() {
				_, _ = fmt.Fprintf(&text, "warning: %s\n", fault)
			}
		}
		if n.Unreachable != "" {
			_, _ = fmt.Fprintf(&text, "warning: node %s %s\n", n.Name, n.Unreachable)
		}
	}
	return text.String(), nil
}

func metrics(q *request) (any, error) {
	q.begun = true
	q.Backend.Metrics.ServeHTTP(q.w, q.Request)
	return nil, nil
}

// openAPI describes the routes of all front ends. Strangers do not see the version.
func openAPI(q *request) (any, error) {
	var version string
	if q.Backend.Accounts.Knows(q.Caller()) {
		version = q.Backend.Version
	}
	return answer{http.StatusOK, "application/yaml;charset=UTF-8", web.Describe(q.Request, version)}, nil
}
