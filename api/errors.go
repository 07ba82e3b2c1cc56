package api

import "net/http"

// Error is the answer to a request that has failed.
type Error struct {
	Code Code   `json:"code"` // for programs
	Text string `json:"text"` // the cause; its words may change
	Hint string `json:"hint"` // the next step
	// The position of a syntax error in a configuration, from 1.
	Line   int `json:"line,omitempty"`
	Column int `json:"column,omitempty"`
}

// HintInvalid is the hint of [CodeInvalid] for a text that needs no other. It is for authors of HTTP requests.
const HintInvalid = "correct the request; /openapi.yaml describes it"

// Error returns the text and the hint. It leaves out [HintInvalid], because users of a program write no requests.
func (e *Error) Error() string {
	if e.Hint == HintInvalid {
		return e.Text
	}
	return e.Text + "; " + e.Hint
}

// Code is the kind of an [Error]. Codes are added, never removed or renamed.
type Code string

// The codes.
const (
	CodeInvalid         Code = "invalid"         // the request breaks a rule
	CodeUnauthenticated Code = "unauthenticated" // it has no valid login
	CodeForbidden       Code = "forbidden"       // its caller lacks the permission
	CodeNotFound        Code = "not-found"       // its resource or route does not exist
	CodeMethod          Code = "wrong-method"    // its path has other methods
	CodeConflict        Code = "conflict"        // it does not fit the present state
	CodeLimit           Code = "limit"           // it exceeds a size or a quota
	CodeInternal        Code = "internal"        // the node has a fault
	CodeUnavailable     Code = "unavailable"     // the node cannot serve it now
)

// Status returns the HTTP status of errors with this code.
func (c Code) Status() int {
	if status, ok := map[Code]int{
		CodeInvalid: http.StatusBadRequest, CodeUnauthenticated: http.StatusUnauthorized, CodeForbidden: http.StatusForbidden,
		CodeNotFound: http.StatusNotFound, CodeMethod: http.StatusMethodNotAllowed, CodeConflict: http.StatusConflict,
		CodeLimit: http.StatusRequestEntityTooLarge, CodeUnavailable: http.StatusServiceUnavailable,
	}[c]; ok {
		return status
	}
	return http.StatusInternalServerError
}
