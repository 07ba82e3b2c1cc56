package httpapi

import (
	"fmt"
	"math"
	"net/http"
	"regexp"
	"strings"

	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/nacos"
)

// The type and the versions of Nacos's rules.
const (
	labelType      = "tagv2"
	ruleVersion    = "1.0.0"
	versionOfJoins = "1.1.0" // of a rule for several labels
)

// ruleOfNacos is the rule of a gray release in the terms of Nacos.
type ruleOfNacos struct {
	typ, version, expr string
	priority           int
}

// describeRule translates a rule. Only v3 has a type for labels.
func describeRule(r appconfig.Rule, v3 bool) ruleOfNacos {
	switch {
	case r.Addresses != "":
		return ruleOfNacos{"beta", ruleVersion, r.Addresses, math.MaxInt32}
	case r.Tag != "":
		return ruleOfNacos{"tag", ruleVersion, r.Tag, math.MaxInt32 - 1}
	case !v3:
		return ruleOfNacos{"label", ruleVersion, r.Labels, math.MaxInt32 - 2}
	case strings.Contains(r.Labels, ","):
		return ruleOfNacos{labelType, versionOfJoins, strings.ReplaceAll(r.Labels, ",", "&&"), 0}
	}
	return ruleOfNacos{labelType, ruleVersion, r.Labels, 0}
}

// ruleError refuses a parameter of a gray release. why has the rule and the next step.
func ruleError(code int, field, value, why string) error {
	text := fmt.Sprintf("%s is %q: %s.", field, naming.Clip(value), why)
	return nacos.Answer{Status: http.StatusBadRequest, Code: code, Text: text}
}

// labelRule reads the rule of a gray release by label. It refuses what a rule of Rollcall cannot express exactly.
func (q *request) labelRule() (appconfig.Rule, error) {
	field := "grayMatchRuleExp"
	if q.Word(field) == "" {
		field = "grayRuleExp"
	}
	if err := q.checkRuleKind(); err != nil {
		return appconfig.Rule{}, err
	}
	labels, why := parseLabels(q.Word(field))
	if len(labels) > 1 && q.Word("grayVersion") != versionOfJoins {
		why = "a rule of version " + ruleVersion + " has one label. Send grayVersion=" + versionOfJoins
	}
	if why != "" {
		return appconfig.Rule{}, ruleError(wire.CodeGrayRule, field, q.Word(field), why)
	}
	return appconfig.LabelRule(labels)
}

// checkRuleKind checks the parameters of a rule beside its expression.
func (q *request) checkRuleKind() error {
	if typ := q.Text("grayType", labelType); typ != labelType {
		return ruleError(wire.CodeGrayVersion, "grayType", typ, "this call publishes only the type "+labelType+". "+
			"For addresses or a tag, send POST /nacos/v3/admin/cs/config with the header betaIps or the parameter tag")
	}
	if version := q.Word("grayVersion"); version != ruleVersion && version != versionOfJoins {
		return ruleError(wire.CodeGrayVersion, "grayVersion", version,
			"it is the version of the rule's syntax. Send "+ruleVersion+" for one label, or "+versionOfJoins+" for several")
	}
	if priority := q.Text("grayPriority", "0"); priority != "0" {
		return ruleError(wire.CodeParameterInvalid, "grayPriority", priority,
			"releases have a fixed precedence, which is addresses, tags, more labels, fewer labels. Leave it out")
	}
	for _, other := range [...][2]string{{"betaIps", q.Text("betaIps", q.Header.Get("betaIps"))}, {"tag", q.Word("tag")}} {
		if other[1] != "" {
			return ruleError(wire.CodeParameterInvalid, other[0], other[1],
				"this call selects clients only by their labels. Leave it out, or send it to POST /nacos/v3/admin/cs/config")
		}
	}
	return nil
}

var labelTerm = regexp.MustCompile(`^\s*([\w.:-]+)\s*=\s*([\w.:-]+)\s*$`)

// parseLabels reads KEY=VALUE terms that && joins. For any other expression it returns the reason and the next step.
func parseLabels(expr string) (labels map[string]string, why string) {
	switch {
	case strings.Contains(expr, "||"):
		return nil, "a client must match all labels of a release, so || is not supported. " +
			"Publish one release for each alternative"
	case strings.Contains(expr, ","):
		return nil, "a label of a release has one value. " +
			"Publish one release for each value, and join different labels with &&"
	}
	labels = make(map[string]string)
	for term := range strings.SplitSeq(expr, "&&") {
		match := labelTerm.FindStringSubmatch(term)
		if match == nil {
			return nil, `a key and a value consist of ASCII letters, digits and the signs "_-.:". ` +
				"Write KEY=VALUE, or several joined with &&"
		}
		key := match[1]
		if step := insteadOfLabel(key); step != "" {
			return nil, "Rollcall does not add the label " + key + " to clients. " + step
		}
		if labels[key] != "" {
			return nil, "a client has one value for the label " + key + ". Name it once"
		}
		labels[key] = match[2]
	}
	return labels, ""
}

// insteadOfLabel returns the next step for a label that a Nacos server adds to its clients; empty for any other.
func insteadOfLabel(key string) string {
	switch key {
	case "ClientIp":
		return "Send POST /nacos/v3/admin/cs/config with the header betaIps"
	case nacos.TagHeader:
		return "Send POST /nacos/v3/admin/cs/config with the parameter tag"
	case "AppName", "ClientVersion":
		return "Give the clients a label of their own with another key, such as nacos.app.conn.labels=app=shop in Java"
	}
	return ""
}
