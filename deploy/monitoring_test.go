// Package deploy_test checks the dashboard and the alert rules. The tests of the chart are in
// integration/deploy/helm_test.go.
package deploy_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

type rule struct {
	Alert       string
	Expr        string
	Labels      map[string]string
	Annotations map[string]string
}

// query is an expression, and the text that shows the labels of its result.
type query struct{ name, expr, text string }

func read(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	require.NoError(t, err)
	return content
}

func rules(t *testing.T) []rule {
	t.Helper()
	var file struct{ Groups []struct{ Rules []rule } }
	require.NoError(t, yaml.Unmarshal(read(t, "alerts.yaml"), &file))
	require.Len(t, file.Groups, 1)
	require.NotEmpty(t, file.Groups[0].Rules)
	return file.Groups[0].Rules
}

// dashboardQueries returns the queries of panels and variables.
func dashboardQueries(t *testing.T) (queries []query) {
	t.Helper()
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr, LegendFormat string }
		}
		Templating struct {
			List []struct{ Name, Query string }
		}
	}
	require.NoError(t, json.Unmarshal(read(t, "grafana.json"), &dashboard))
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, query{panel.Title, strings.ReplaceAll(target.Expr, "$__rate_interval", "1m"), target.LegendFormat})
		}
	}
	for _, variable := range dashboard.Templating.List {
		if m := regexp.MustCompile(`^label_values\((.*), (\w+)\)$`).FindStringSubmatch(variable.Query); m != nil {
			queries = append(queries, query{variable.Name, m[1], "{{" + m[2] + "}}"})
		}
	}
	require.NotEmpty(t, queries)
	return queries
}

func TestAlerts_HaveRemedyAndTest(t *testing.T) {
	page, tests := string(read(t, "../docs/operate/monitoring.md")), string(read(t, "alerts_test.yaml"))
	all := rules(t)
	for _, r := range all {
		require.Contains(t, []string{"critical", "warning", "info"}, r.Labels["severity"], r.Alert)
		require.NotEmpty(t, r.Annotations["summary"], r.Alert)
		require.Contains(t, r.Annotations["description"], "docs/operate/monitoring.md#"+strings.ToLower(r.Alert))
		require.Contains(t, page, "\n### "+r.Alert+"\n")
		require.Contains(t, tests, "- alertname: "+r.Alert+"\n")
		require.Contains(t, tests, "- {alertname: "+r.Alert+", eval_time: 0m, exp_alerts: []}")
		require.Equal(t, len(metricsOf(r.Expr)), strings.Count(r.Expr, `{job=~"rollcall.*"`), "%s: the chart replaces this matcher", r.Alert)
	}
	require.Equal(t, len(all), strings.Count(page, "\n### Rollcall"))
}

func promtool(t *testing.T, args ...string) {
	t.Helper()
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("needs promtool, which make test-deploy requires")
	}
	out, err := exec.CommandContext(t.Context(), "promtool", args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func TestAlerts_FireAndStayQuiet(t *testing.T) {
	promtool(t, "check", "rules", "alerts.yaml")
	promtool(t, "test", "rules", "alerts_test.yaml")
}

func TestDashboard_QueriesParse(t *testing.T) {
	var asRules []map[string]any
	for _, q := range dashboardQueries(t) {
		asRules = append(asRules, map[string]any{"alert": "Panel", "expr": q.expr, "labels": map[string]string{"panel": q.name + q.expr}})
	}
	content, err := yaml.Marshal(map[string]any{"groups": []any{map[string]any{"name": "dashboard", "rules": asRules}}})
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "rules.yaml")
	require.NoError(t, os.WriteFile(path, content, 0o600))
	promtool(t, "check", "rules", path)
}

func TestDashboard_NodesDownCountsVanishedTargets(t *testing.T) {
	queries := dashboardQueries(t)
	panel := queries[slices.IndexFunc(queries, func(q query) bool { return q.name == "Nodes down" })]
	// Minute by minute: all are up, n3 is down, n3 has vanished, n2 is down too, all have vanished.
	test := `tests:
  - interval: 1m
    input_series:
      - {series: 'rollcall_raft_voters{job="rollcall", instance="n1"}', values: 3 3 3 3 stale}
      - {series: 'up{job="rollcall", instance="n1"}', values: 1 1 1 1 stale}
      - {series: 'up{job="rollcall", instance="n2"}', values: 1 1 1 0 stale}
      - {series: 'up{job="rollcall", instance="n3"}', values: 1 0 stale}
    promql_expr_test:
`
	var checks []string
	for minute, want := range []int{0, 1, 1, 2, 3} {
		checks = append(checks, fmt.Sprintf("      - {expr: %q, eval_time: %dm, exp_samples: [{labels: '{}', value: %d}]}\n",
			strings.ReplaceAll(panel.expr, "$job", "rollcall"), minute, want))
	}
	path := filepath.Join(t.TempDir(), "test.yaml")
	require.NoError(t, os.WriteFile(path, []byte(test+strings.Join(checks, "")), 0o600))
	promtool(t, "test", "rules", path)
}
