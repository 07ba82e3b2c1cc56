package links

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemapi"
	"rollcall/internal/protocol/copies"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// maxCount bounds the numbers of a report, which are added to those of others.
const maxCount = 1_000_000

// decode reads a request of a link. Its errors call the request by a noun.
func decode(noun string, body []byte, into any) error {
	if len(body) > copies.MaxReport {
		return fmt.Errorf("the %s has %d bytes: it may have %d", noun, len(body), copies.MaxReport)
	}
	if err := json.Unmarshal(body, into); err != nil {
		return fmt.Errorf("decode the %s: %w", noun, err)
	}
	return nil
}

// ReadReport decodes and checks the report of a link. The caller checks the permission for its namespace.
func ReadReport(body []byte) (r copies.Report, err error) {
	if err := decode("report", body, &r); err != nil {
		return r, err
	}
	r.Accepted = time.Now()
	for n := range r.Conditions {
		c := &r.Conditions[n]
		if k := c.Subject.Key; k != (naming.ServiceKey{}) && k.Namespace != r.Namespace {
			return r, fmt.Errorf("a condition has the namespace %q: it must be %q", k.Namespace, r.Namespace)
		}
		if err := classify(c); err != nil {
			return r, err
		}
		sanitize(c, r.Accepted)
	}
	return r, naming.CheckNamespace(r.Namespace)
}

// classify takes the code and the severity of a condition from this node's catalog. A newer link can only choose
// between a warning and a notice.
func classify(c *problemapi.Condition) error {
	failing, incomplete := problemapi.CodeOf(problem.LinkCallsFail), problemapi.CodeOf(problem.LinkInstanceRefused)
	if strings.HasPrefix(string(c.Code), "link-") && problemapi.Rank(c.Code) < 0 {
		c.Code = failing // codes are labels of a metric
	}
	if k := problem.KindOf(c.Kind); k != nil {
		c.Code, c.Severity = problemapi.CodeOf(k), problemapi.KindSeverity(k)
	} else if c.Severity != api.SeverityNotice {
		c.Severity = problemapi.SeverityOf(c.Code)
	}
	if c.Code != failing && c.Code != incomplete {
		return fmt.Errorf("a condition has the code %q: it must be %s or %s", c.Code, failing, incomplete)
	}
	return nil
}

// sanitize makes the other values of a condition safe to show.
func sanitize(c *problemapi.Condition, now time.Time) {
	for _, text := range []*string{&c.Kind, &c.Subject.Name, &c.Subject.Key.Group, &c.Subject.Key.Name} {
		*text = printable.Text(*text)
	}
	for name, value := range c.Params {
		c.Params[name] = printable.Text(value)
	}
	c.Subject.Node, c.Count, c.More = "", min(max(c.Count, 0), maxCount), min(max(c.More, 0), maxCount)
	c.Since = c.Since.UTC()
	if c.Since.After(now) || c.Since.Unix() < 0 {
		c.Since = now
	}
}
