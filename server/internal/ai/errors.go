package ai

import (
	"fmt"
	"regexp"

	"rollcall/naming"
)

// Reason is the class of an [Error]. Front ends derive their codes from it.
type Reason uint8

// The reasons.
const (
	NoServer Reason = iota + 1
	NoServerVersion
	NoService // the server has none for its endpoints
	NoAgent
	NoAgentVersion
	VersionExists // with other content
	Conflict      // with a name, an ID or another configuration
)

// Error refuses a valid request because of what is stored. An invalid request gets a [*naming.InvalidError].
type Error struct {
	Reason Reason
	Text   string
}

func (e *Error) Error() string { return e.Text }

func refuse(reason Reason, format string, args ...any) error {
	return &Error{reason, fmt.Sprintf(format, args...)}
}

func invalid(field, format string, args ...any) error {
	return &naming.InvalidError{Fault: naming.FaultValue, Field: field, Text: field + " " + fmt.Sprintf(format, args...)}
}

func missing(field string) error {
	return &naming.InvalidError{Fault: naming.FaultMissing, Field: field, Text: field + " is missing: give it a value"}
}

// textRule restricts a name or a version.
type textRule struct {
	pattern *regexp.Regexp
	allows  string // the pattern in words
	fault   naming.Fault
}

func (r textRule) check(field, value string) error {
	switch {
	case value == "":
		return missing(field)
	case r.pattern.MatchString(value):
		return nil
	}
	text := fmt.Sprintf("%s is %q: it must consist of %s", field, naming.Clip(value), r.allows)
	return &naming.InvalidError{Fault: r.fault, Field: field, Text: text}
}

// versionRule keeps a version fit for a data ID.
var versionRule = textRule{ //nolint:gochecknoglobals // a constant
	regexp.MustCompile(`^[\w.:-]{1,64}$`), "at most 64 ASCII letters, digits and the signs _ - . :", naming.FaultValue,
}
