package api

import "net/http"

// Error is the answer to a request that has failed.
type Error struct {
	Code Code   `json:"code"` // for programs
	Text string `json:"text"` // the cause; its words may change
	Hint string `json:"hint"` // the next step
	// Reason refines Code: a constant such as [ReasonTokenExpired], or the naming.Rule that Field breaks.
	// Each of these four fields is zero if the node does not report it.
	Reason string `json:"reason,omitempty"`
	Field  string `json:"field,omitempty"` // the parameter or the field of the body
	Value  string `json:"value,omitempty"` // of Field, shortened; never a password or content
	Limit  int64  `json:"limit,omitempty"` // the maximum that Field exceeds
	// The position of a syntax error in a configuration, from 1.
	Line   int `json:"line,omitempty"`
	Column int `json:"column,omitempty"`
	// Identity is the caller, with [ReasonUnbound].
	Identity *ProviderIdentity `json:"identity,omitempty"`
	// Conflict has the changes of [ReasonUnseen], for a caller who may read the configuration.
	Conflict *Conflict `json:"conflict,omitempty"`
}

// The reasons of an [Error] besides the rules of package naming. Reasons are added, never removed or renamed.
const (
	ReasonCredentials      = "credentials"       // they are missing, or the name or the password is wrong
	ReasonLoginLimit       = "login-limit"       // too many wrong passwords came from the caller's address
	ReasonTokenInvalid     = "token-invalid"     // the token is malformed or revoked
	ReasonTokenExpired     = "token-expired"     // its lifetime has ended
	ReasonTokenForeign     = "token-foreign"     // this cluster has not signed it
	ReasonUnbound          = "unbound"           // no binding gives a role to the caller, for whom a provider has vouched
	ReasonProviderRefused  = "provider-refused"  // a provider's token or callback is not valid
	ReasonProviderDown     = "provider-down"     // the identity provider is unavailable
	ReasonUnexpected       = "unexpected"        // the endpoint does not accept Field, or not twice
	ReasonSyntax           = "syntax"            // a configuration has a syntax error
	ReasonAnonymousClients = "anonymous-clients" // the first user would lock out clients without credentials
	ReasonCopy             = "copy"              // the instances are copies from another registry
	ReasonNodeUnreachable  = "node-unreachable"  // the node in Value is down or partitioned
	ReasonNodeOutdated     = "node-outdated"     // the node in Value runs a release that lacks the request
	ReasonUnknownOutcome   = "unknown-outcome"   // a change may still take effect
	ReasonNoLeader         = "no-leader"         // persistent data needs a leader, and the cluster has none
	ReasonReadOnly         = "read-only"         // a node cannot write to its disk
	ReasonRemovalPending   = "removal-pending"   // a removal of access is stored, but the nodes in Value lack it
	ReasonEncoding         = "encoding"          // the file in Value is not UTF-8 text
	ReasonHarm             = "harm"              // a gray release has harmed a recipient
	ReasonCheckFails       = "check-fails"       // all instances fail new settings; Value may have a better port
	ReasonUnseen           = "unseen"            // a write would discard the version in Value, which its author has not seen
	ReasonNeeded           = "needed"            // callers need the instances in Value, so nothing was drained
	ReasonPartial          = "partial"           // a write has failed after earlier ones, which the text names
	ReasonSkipped          = "skipped"           // an item was not written, because another one has failed
)

// ErrorHeader is set in the errors of form-style endpoints, whose body is no [Error]. Its value has the fields code,
// reason, field, value and limit, encoded as a URL query.
const ErrorHeader = "Rollcall-Error"

// HintInvalid is the hint of [CodeInvalid] for a text that needs no other. It is for authors of HTTP requests.
const HintInvalid = "correct the request; /openapi.yaml describes it"

// Error returns the text and the hint. It leaves out [HintInvalid], because users of a program write no requests.
func (e *Error) Error() string {
	if e.Hint == HintInvalid || e.Hint == "" {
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

	CodeApprovalRequired Code = "approval-required" // the change can only be proposed; see [Proposal]
)

// Status returns the HTTP status of errors with this code.
func (c Code) Status() int {
	if status, ok := map[Code]int{
		CodeInvalid: http.StatusBadRequest, CodeUnauthenticated: http.StatusUnauthorized, CodeForbidden: http.StatusForbidden,
		CodeNotFound: http.StatusNotFound, CodeMethod: http.StatusMethodNotAllowed, CodeConflict: http.StatusConflict,
		CodeLimit: http.StatusRequestEntityTooLarge, CodeUnavailable: http.StatusServiceUnavailable,
		CodeApprovalRequired: http.StatusBadRequest,
	}[c]; ok {
		return status
	}
	return http.StatusInternalServerError
}
