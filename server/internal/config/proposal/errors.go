package proposal

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"rollcall/api"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

const hintPermissions = "rollcall whoami shows your roles and permissions"

// maxReason is the number of characters in the reason of a decision, as in the note of a change.
const maxReason = 256

func forbidden(hint, format string, args ...any) *api.Error {
	return &api.Error{Code: api.CodeForbidden, Text: fmt.Sprintf(format, args...), Hint: hint}
}

func conflict(hint, format string, args ...any) *api.Error {
	return &api.Error{Code: api.CodeConflict, Text: fmt.Sprintf(format, args...), Hint: hint}
}

func invalid(field string, rule naming.Rule, hint, format string, args ...any) *api.Error {
	return &api.Error{Code: api.CodeInvalid, Text: fmt.Sprintf(format, args...), Hint: hint, Field: field, Reason: string(rule)}
}

func overLimit(rule naming.Rule, limit int64, hint, format string, args ...any) *api.Error {
	return &api.Error{
		Code: api.CodeLimit, Text: fmt.Sprintf(format, args...), Hint: hint,
		Field: "propose", Reason: string(rule), Limit: limit,
	}
}

// checkLogin refuses a caller without an account. With one, nobody could tell the author from the approver.
func (c Caller) checkLogin() error {
	if c.ID == "" {
		return &api.Error{Code: api.CodeUnauthenticated, Text: "proposals need an account", Hint: "log in with rollcall login"}
	}
	return nil
}

// checkReason accepts an empty reason.
func checkReason(field, reason string) error {
	if count := utf8.RuneCountInString(reason); count > maxReason {
		e := invalid(field, naming.RuleLength, "shorten it",
			"the reason has %d characters: the limit is %d", count, maxReason)
		e.Limit = maxReason
		return e
	}
	if reason != "" && isBlank(reason) {
		return invalid(field, naming.RuleRequired, "give the reason", "the reason is blank")
	}
	return nil
}

// isBlank reports whether a text has no visible character.
func isBlank(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return unicode.IsGraphic(r) && !printable.IsInvisible(r) })
}
