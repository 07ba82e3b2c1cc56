package gate

import (
	"bufio"
	"context"
	"encoding/json"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"rollcall/integration"
)

// patience is how long fields and metrics may take to appear: some need a probe or a timeout.
const patience = 30 * time.Second

// observe adds the JSON fields and metrics of the cluster to seen, until complete is true or patience ends.
func (c *cluster) observe(tb testing.TB, seen entries, complete func() bool) {
	tb.Helper()
	for end := time.Now().Add(patience); ; <-time.After(500 * time.Millisecond) {
		for _, n := range c.Nodes {
			if r := n.Do(tb, "GET", "/metrics", nil); r.Status == http.StatusOK {
				seen.addMetrics(tb, r.Body)
			}
		}
		c.addAnswers(tb, seen)
		c.addOutputs(tb, seen)
		if complete() || time.Now().After(end) {
			return
		}
	}
}

// addAnswers adds the fields of every route of our own API that answers a GET with JSON, and of a restore.
func (c *cluster) addAnswers(tb testing.TB, seen entries) {
	tb.Helper()
	n := c.Nodes[0]
	parameters := map[string]integration.Params{ // of the routes that need some
		"appconfig/versions":   {"dataId": dataID, "group": "DEFAULT_GROUP"},
		"checks/settings":      {"service": service},
		"config":               {"dataId": dataID},
		"config/history":       {"dataId": dataID},
		"config/listeners":     {"dataId": dataID},
		"config/problems":      {"dataId": dataID},
		"config/release":       {"dataId": dataID, "release": "tag_blue"},
		"config/release/match": {"dataId": dataID, "tag": "green"},
		"configs/compare":      {"with": "other"},
		"configs/compare/keys": {"with": "other", "dataId": dataID},
		"service/configs":      {"service": service},
		"service/problems":     {"service": service},
		"service/timeline":     {"service": service},
		"configs/listeners":    {"address": "127.0.0.1"},
		"configs/values":       {"field": "group"},
		"holders":              {"service": service, "address": c.instance},
		"overrides":            {"service": service},
		"proposal":             {"id": c.proposal},
		"search":               {"q": service},
		"explain":              {"service": service},
		"graph":                {"service": service},
		"instances":            {"service": service},
		"service":              {"service": service},
		"subscribers":          {"service": service},
	}
	for _, entry := range seen.sorted() {
		if path, ok := strings.CutPrefix(entry, "route GET "); ok && strings.HasPrefix(path, "/rollcall/v1/") && !strings.Contains(path, "{") {
			if r := n.Do(tb, "GET", path, parameters[strings.TrimPrefix(path, "/rollcall/v1/")]); r.Status == http.StatusOK {
				seen.addJSON("GET "+path, r.Body)
			}
		}
	}
	if backup, err := os.ReadFile(c.backup); err == nil {
		r := n.Raw(tb, "POST", "/rollcall/v1/snapshot", "dryRun=true", string(backup), integration.WithHeader("Content-Type", "application/octet-stream"))
		seen.addJSON("POST /rollcall/v1/snapshot", r.Body)
	}
}

// addOutputs adds the fields that commands print with -o json.
func (c *cluster) addOutputs(tb testing.TB, seen entries) {
	tb.Helper()
	for command, args := range map[string][]string{
		"appconfig history": {dataID}, "appconfig list": nil, "auth report": nil, "checks": nil, "instance list": {service},
		"node list": nil, "node state": nil, "role list": nil, "service list": nil, "snapshot inspect": {c.backup},
		"snapshot restore": {c.backup, "--dry-run"}, "token list": nil, "user list": nil, "watch": {service},
		"appconfig gray list": nil, "appconfig listeners": {dataID}, "audit": nil, "checks get": {service}, "clients": nil,
		"events": nil, "explain": {service}, "graph": {service}, "namespace list": nil, "node compare": nil, "service get": {service},
		"status": nil, "subscribers": {service}, "switch list": nil, "whoami": nil,
		"proposal list": nil, "webhook list": nil,
	} {
		c.addOutput(tb, seen, command, args...)
	}
}

// addOutput adds the fields of the first value that a command prints. Command watch does not end by itself.
func (c *cluster) addOutput(tb testing.TB, seen entries, command string, args ...string) {
	tb.Helper()
	n := c.Nodes[0]
	cmd := c.command(tb, []string{"ROLLCALL_TOKEN=" + n.OperatorToken()},
		slices.Concat(strings.Fields(command), args, []string{"-o", "json", "--server", n.Addr()})...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	require.NoError(tb, err)
	require.NoError(tb, cmd.Start())
	ctx, cancel := context.WithTimeout(tb.Context(), patience)
	context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })
	var value json.RawMessage
	err = json.NewDecoder(bufio.NewReader(stdout)).Decode(&value)
	cancel()
	_ = cmd.Wait()
	if err != nil {
		tb.Logf("rollcall %s printed no JSON: %v: %s", command, err, &stderr)
	}
	seen.addJSON("rollcall "+command, string(value))
}

// addJSON adds the path and the type of each value in a text, if that is JSON.
func (e entries) addJSON(source, text string) {
	var visit func(path string, value any)
	visit = func(path string, value any) {
		switch value := value.(type) {
		case map[string]any:
			for name, field := range value {
				// The parameters of a message depend on its code, and so on the moment. Entries "encodes" cover its form.
				if !strings.HasSuffix(path, "Message") || name == "code" {
					visit(path+"."+name, field)
				}
			}
		case []any:
			for _, element := range value {
				visit(path+"[]", element)
			}
		case string:
			e.add("json", source, path, "string")
		case float64:
			e.add("json", source, path, "number")
		case bool:
			e.add("json", source, path, "boolean")
		}
	}
	var value any
	if json.Unmarshal([]byte(text), &value) == nil {
		visit("", value)
	}
}

// addRoutes adds the routes of an OpenAPI description. The names of values in a path do not matter.
func (e entries) addRoutes(tb testing.TB, description string) {
	tb.Helper()
	var api struct{ Paths map[string]map[string]any }
	require.NoError(tb, yaml.Unmarshal([]byte(description), &api))
	value := regexp.MustCompile(`\{[^}]*\}`)
	for path, item := range api.Paths {
		for _, method := range []string{"GET", "POST", "PUT", "PATCH", "DELETE"} {
			if item[strings.ToLower(method)] != nil {
				e.add("route", method, value.ReplaceAllString(path, "{}"))
			}
		}
	}
}

// addMetrics adds the names, types and labels of a scrape.
func (e entries) addMetrics(tb testing.TB, scrape string) {
	tb.Helper()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(scrape))
	require.NoError(tb, err)
	for name, family := range families {
		// The metrics of the runtime change with Go. One stands for each collector.
		if (strings.HasPrefix(name, "go_") || strings.HasPrefix(name, "process_")) && name != "go_goroutines" && name != "process_cpu_seconds_total" {
			continue
		}
		e.add("metric", name, strings.ToLower(family.GetType().String()))
		for _, m := range family.GetMetric() {
			for _, label := range m.GetLabel() {
				if name == "nacos_monitor" { // its labels are the names of the figures
					e.add("metric", name, "{"+label.GetName()+"="+label.GetValue()+"}")
				} else {
					e.add("metric", name, "{"+label.GetName()+"}")
				}
			}
		}
	}
}
