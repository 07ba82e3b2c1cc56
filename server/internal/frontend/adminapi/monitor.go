package adminapi

import (
	"fmt"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

func monitorRoutes() []route {
	return []route{
		formStyle(inQuery, endpoint.Livez, access.Open, "Whether the process runs", livez),
		formStyle(inQuery, endpoint.Readyz, access.Open, "Whether the node serves", readyz),
		formStyle(inQuery, endpoint.Metrics, access.ReadOperator, "Metrics for Prometheus", metrics),
		formStyle(inQuery, endpoint.OpenAPI, access.Open, "This description", openAPI),
	}
}

func livez(*request, none) (plainText, error) { return done, nil }

// readyz answers 200 also if there are warnings: registrations must reach a node that shows no lists
// yet or cannot use its persistent data, and one node with a closed port must not take all others out
// of traffic.
func readyz(q *request, _ none) (plainText, error) {
	if err := q.Backend.Registry.AcceptsClients(); err != nil {
		return "", released(&api.Error{Code: api.CodeUnavailable, Text: err.Error()})
	}
	var text strings.Builder
	_, _ = text.WriteString("ok\n")
	if q.Backend.Registry.ListsReady() != nil {
		_, _ = text.WriteString("warning: lists are not shown until clients had time to register again after a crash\n")
	}
	if q.Backend.Accounts.AwaitsRestore() {
		_, _ = text.WriteString("warning: the data is lost: logins, configurations and empty lists are refused until a restore\n")
	} else if q.Backend.Accounts.Unsure() != nil {
		_, _ = text.WriteString("warning: logins, configurations and administration are refused until this node has caught up with a leader\n")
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
	return plainText(text.String()), nil
}

func metrics(q *request, _ none) (plainText, error) {
	q.begun = true
	q.Backend.Metrics.ServeHTTP(q.w, q.Request)
	return "", nil
}

// openAPI describes the routes of all front ends. Strangers do not see the version.
func openAPI(q *request, _ none) (endpoint.YAML, error) {
	var version string
	if q.Backend.Accounts.Knows(q.Caller()) {
		version = q.Backend.Version
	}
	return endpoint.YAML(web.Describe(q.Request, version)), nil
}
