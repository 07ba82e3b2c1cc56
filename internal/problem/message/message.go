// Package message builds the messages of problems and explanations, and renders them in English. A text always
// comes from its message, so the two cannot disagree.
//
// The catalog has a template for each code:
//
//	{name}           a parameter or a part
//	{name:, and }    parts, joined by the text after the colon
//	{name:clock}     a time in UTC, with its date unless that is today
//	{name:quoted}    a parameter in quotes
//	{name:s}         the letter s, unless the parameter is 1
//	[, by {name}]    a clause that is left out unless all its placeholders have values
//	[a {x}|b {y}]    such clauses, joined by commas
//
// A test compares every call of [New] in the module with the catalog. All functions are pure.
package message

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/problem/problemapi"
)

// New returns a message. The code is a literal, and pairs are the names and values of all placeholders of its
// template. Empty strings, zero times and nil messages are left out.
func New(code string, pairs ...any) *api.Message {
	m := &api.Message{Code: code, Params: make(map[string]string), Parts: make(map[string][]*api.Message)}
	for n := 0; n+1 < len(pairs); n += 2 {
		name := fmt.Sprint(pairs[n])
		switch value := pairs[n+1].(type) {
		case *api.Message:
			if value != nil {
				m.Parts[name] = []*api.Message{value}
			}
		case []*api.Message:
			if len(value) > 0 {
				m.Parts[name] = value
			}
		default:
			if text := param(value); text != "" {
				m.Params[name] = text
			}
		}
	}
	return m
}

func param(value any) string {
	switch value := value.(type) {
	case []string:
		return strings.Join(value, ", ")
	case time.Time:
		if value.IsZero() {
			return ""
		}
		return value.UTC().Format(time.RFC3339)
	}
	return fmt.Sprint(value)
}

// Plain returns the message of a text that arrives without a code, or nil for an empty one.
func Plain(text string) *api.Message {
	if text == "" {
		return nil
	}
	return New("plain", "detail", text)
}

// Actor returns the message for the author of a change, whose name may be unknown.
func Actor(name string) *api.Message {
	if name == "" {
		return New("actor.operator")
	}
	return New("actor.named", "name", name)
}

// NonZero returns the value of a number whose clause is left out if it is 0.
func NonZero(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}

// Problem returns a problem with its texts and their messages.
func Problem(code api.ProblemCode, text, fix *api.Message) api.Problem {
	return api.Problem{
		Code: code, Severity: problemapi.SeverityOf(code),
		Text: Text(text), TextMessage: text.Encode(), Remedy: Text(fix), RemedyMessage: fix.Encode(),
	}
}

// Obstacle returns an obstacle with its text.
func Obstacle(text *api.Message, fix string) api.Obstacle {
	return api.Obstacle{Code: text.Code, Text: Text(text), TextMessage: text.Encode(), Fix: fix}
}

// Text renders a message. Its times have their dates.
func Text(m *api.Message) string { return TextAt(m, time.Time{}) }

// TextAt renders a message without the date of now in its times. Nil is empty, and a code of a later release
// stands for itself.
func TextAt(m *api.Message, now time.Time) string {
	if m == nil {
		return ""
	}
	template := templates()[m.Code]
	if template == "" {
		return m.Code
	}
	if !strings.ContainsAny(template, "[{") {
		return template
	}
	var out []byte
	for template != "" {
		var plain, optional string
		plain, template, _ = strings.Cut(template, "[")
		out, _ = appendClause(out, m, plain, now)
		if template == "" {
			break
		}
		optional, template, _ = strings.Cut(template, "]")
		separator := ""
		for clause := range strings.SplitSeq(optional, "|") {
			if longer, complete := appendClause(append(out, separator...), m, clause, now); complete {
				out, separator = longer, ", "
			}
		}
	}
	return string(out)
}

// appendClause renders a text with placeholders, and reports whether all of them have values.
func appendClause(out []byte, m *api.Message, clause string, now time.Time) (_ []byte, complete bool) {
	complete = true
	for {
		plain, rest, found := strings.Cut(clause, "{")
		out = append(out, plain...)
		if !found {
			return out, complete
		}
		var placeholder string
		placeholder, clause, _ = strings.Cut(rest, "}")
		name, format, _ := strings.Cut(placeholder, ":")
		complete = complete && (m.Params[name] != "" || m.Parts[name] != nil)
		out = append(out, render(m, name, format, now)...)
	}
}

// render returns the text of one placeholder.
func render(m *api.Message, name, format string, now time.Time) string {
	if parts := m.Parts[name]; parts != nil {
		texts := make([]string, len(parts))
		for n, part := range parts {
			texts[n] = TextAt(part, now)
		}
		return strings.Join(texts, format)
	}
	value := m.Params[name]
	switch format {
	case "clock":
		at, _ := time.Parse(time.RFC3339, value) // an absent time is zero
		if at.Format(time.DateOnly) == now.UTC().Format(time.DateOnly) {
			return at.Format("15:04:05 MST")
		}
		return at.Format("2006-01-02 15:04:05 MST")
	case "quoted":
		return strconv.Quote(value)
	case "s":
		if value == "1" {
			return ""
		}
		return "s"
	}
	return value
}
