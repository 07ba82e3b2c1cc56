package adminapi

import (
	"fmt"

	"rollcall/api"
	"rollcall/naming"
)

// The functions of this file return the error for a parameter or a field of the body that breaks a rule.

func missingValue(field, hint, format string, args ...any) error {
	return invalid(naming.RuleRequired, field, 0, hint, format, args...)
}

func badValue(field, hint, format string, args ...any) error {
	return invalid(naming.RuleFormat, field, 0, hint, format, args...)
}

func conflictingValue(field, hint, format string, args ...any) error {
	return invalid(naming.RuleConflict, field, 0, hint, format, args...)
}

func unexpectedField(field, hint, format string, args ...any) error {
	return invalid(api.ReasonUnexpected, field, 0, hint, format, args...)
}

func outOfRange(field string, limit int64, hint, format string, args ...any) error {
	return invalid(naming.RuleRange, field, limit, hint, format, args...)
}

//nolint:unparam // it takes its limit like the functions beside it
func tooLong(field string, limit int64, hint, format string, args ...any) error {
	return invalid(naming.RuleLength, field, limit, hint, format, args...)
}

func tooMany(field string, limit int64, hint, format string, args ...any) error {
	return invalid(naming.RuleCount, field, limit, hint, format, args...)
}

func invalid(rule naming.Rule, field string, limit int64, hint, format string, args ...any) error {
	return &api.Error{Code: api.CodeInvalid, Text: fmt.Sprintf(format, args...), Hint: hint, Reason: string(rule), Field: field, Limit: limit}
}
