package compat

import (
	"encoding/json"
	"slices"
	"strings"
)

// isAI reports whether a group is about MCP servers and agents. The package comment has its rules.
func isAI(group string) bool { return strings.HasPrefix(group, "ai-") }

// forAI applies those rules to the answers of a step.
func (s scriptStep) forAI() {
	for n := range s.recorded {
		s.recorded[n].forAI()
	}
	for n := range s.variants {
		s.variants[n].forAI()
	}
}

func (e *Expected) forAI() {
	e.AI = true
	if e.ContentType != nil { // Nacos 3.0.3 writes JSON without it
		e.ContentType = new(strings.TrimSuffix(*e.ContentType, ";charset=UTF-8"))
	}
	body, _ := e.JSON.(map[string]any)
	failed := len(e.Statuses) > 0 && e.Statuses[0] >= 400
	switch {
	case e.Types != nil && body["success"] == false:
		e.expectRefusal(body["errorCode"])
	case failed && body["code"] != nil:
		e.expectRefusal(body["code"])
	case failed && len(body) == 1 && body["error"] != nil:
		e.JSON = map[string]any{"error": "${text}"}
	}
}

// expectRefusal replaces the body with a code and any text.
func (e *Expected) expectRefusal(code any) {
	number, _ := code.(json.Number)
	value, _ := number.Int64()
	e.Code = int(value)
	e.Refusal = true
	e.JSON = nil
	e.HasJSON = false
}

// isRequired reports whether a member must be present even if it is null, because nacos-mcp-router fails without it.
func isRequired(at place, key string) bool {
	return at.general == "/data" && slices.Contains(
		[]string{"protocol", "description", "remoteServerConfig", "backendEndpoints"}, key)
}

// compareDocument compares two texts as JSON.
func (w *walk) compareDocument(at place, want, got string) {
	wanted, wantErr := parseJSON([]byte(want))
	document, gotErr := parseJSON([]byte(got))
	if wantErr != nil || gotErr != nil {
		w.differ(at, "the JSON "+show(want), show(got))
		return
	}
	w.compare(at, wanted, document)
}

// editDocument is [edit] for a text that is JSON.
func editDocument(text string, parts []string, value any, remove bool) (any, error) {
	document, err := parseJSON([]byte(text))
	if err != nil {
		return nil, err
	}
	if document, err = edit(document, parts, value, remove); err != nil {
		return nil, err
	}
	changed, err := json.Marshal(document)
	return string(changed), err
}
