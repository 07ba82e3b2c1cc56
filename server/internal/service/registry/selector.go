package registry

import (
	"slices"
	"strings"

	"rollcall/naming"
)

// maxTerms is the number of conditions that a selector may have.
const maxTerms = 32

// term is one condition of a selector of services.
type term struct {
	instance   bool // of an instance's metadata, not the service's
	key, value string
}

// parseTerms reads "INSTANCE.metadata.key = 'value' & SERVICE.metadata.key = 'value'"
// (http.md 2.2, service list). Clients of 1.x also write label in place of metadata.
func parseTerms(expression string) (terms []term, ok bool) {
	if strings.TrimSpace(expression) == "" {
		return nil, true
	}
	for part := range strings.SplitSeq(expression, "&") {
		left, value, found := strings.Cut(part, "=")
		left, value = strings.TrimSpace(left), strings.TrimSpace(value)
		of, what, _ := strings.Cut(left, ".")
		kind, key, _ := strings.Cut(what, ".")
		instance := of == "INSTANCE"
		validSubject := instance || of == "SERVICE"
		validKind := kind == "metadata" || kind == "label"
		if !found || key == "" || !validSubject || !validKind || len(terms) == maxTerms {
			return nil, false
		}
		terms = append(terms, term{instance, key, strings.Trim(value, "'")})
	}
	return terms, true
}

// selects reports whether a service meets all conditions. One instance must meet all those
// about instances.
func selects(terms []term, s *naming.Service) bool {
	asks := false
	for _, t := range terms {
		if t.instance {
			asks = true
		} else if s.Settings == nil || s.Settings.Metadata[t.key] != t.value {
			return false
		}
	}
	return !asks || slices.ContainsFunc(s.Effective(), func(i *naming.Registration) bool {
		return !slices.ContainsFunc(terms, func(t term) bool { return t.instance && i.Metadata.Get(t.key) != t.value })
	})
}

// selected returns a filter for services, nil if the selector has no condition.
func (r *Registry) selected(expression string) (func(naming.ServiceKey) bool, error) {
	terms, ok := parseTerms(expression)
	if !ok {
		return nil, valueError(naming.FaultSelector, naming.RuleFormat, "selector", expression,
			"it must have terms such as INSTANCE.metadata.x = 'y' or SERVICE.metadata.x = 'y', joined by &")
	}
	if len(terms) == 0 {
		return nil, nil
	}
	return func(k naming.ServiceKey) bool {
		s, _ := r.router.Service(k)
		return selects(terms, &s)
	}, nil
}
