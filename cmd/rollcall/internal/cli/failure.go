package cli

import (
	"errors"
	"net"
	"net/http"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/internal/admin"
)

// The codes of failures that no server has reported.
const (
	codeDifferent api.Code = "different" // see [ErrDifferent]
	codeUnsafe    api.Code = "unsafe"    // see [ErrUnsafe]
	codeFailed    api.Code = "failed"    // any other
)

// rewordedError is the result of [Reword].
type rewordedError struct {
	error
	cause error
}

func (e rewordedError) Unwrap() error { return e.error }

// Reword returns an error that replaces another. With -o json, the failure still has the code of the cause.
func Reword(cause, replacement error) error { return rewordedError{replacement, cause} }

// jsonError marks the failure of a command with -o json.
type jsonError struct{ error }

func (e jsonError) Unwrap() error { return e.error }

// inFormatOf marks an error for the output format of its command.
func inFormatOf(c *cobra.Command, err error) error {
	if f := c.Flag("output"); err != nil && f != nil && f.Value.String() == "json" {
		return jsonError{err}
	}
	return err
}

// failureOf returns an error as the API would: with the fields that a server has sent, and the text of the command.
func failureOf(err error) api.Error {
	failure := classify(err)
	if _, unchanged := err.(*api.Error); !unchanged { //nolint:errorlint // a wrapper has its own text and next step
		failure.Text = err.Error()
		failure.Hint = ""
	}
	return failure
}

// refusal is an answer without a code, as from a Nacos endpoint or a proxy.
type refusal interface {
	error
	Refusal() (status, code int)
}

func codeOfStatus(status int) api.Code {
	if status == http.StatusBadGateway || status == http.StatusGatewayTimeout {
		return api.CodeUnavailable
	}
	for _, code := range []api.Code{
		api.CodeInvalid, api.CodeUnauthenticated, api.CodeForbidden, api.CodeNotFound,
		api.CodeConflict, api.CodeLimit, api.CodeInternal, api.CodeUnavailable,
	} {
		if code.Status() == status {
			return code
		}
	}
	return codeFailed
}

func classify(err error) api.Error {
	if e, ok := errors.AsType[*api.Error](err); ok {
		return *e
	}
	if e, ok := errors.AsType[rewordedError](err); ok {
		return classify(e.cause)
	}
	if e, ok := errors.AsType[refusal](err); ok && !errors.Is(err, admin.ErrNotRollcall) {
		status, _ := e.Refusal()
		return api.Error{Code: codeOfStatus(status)}
	}
	_, silent := errors.AsType[*admin.SilenceError](err)
	_, unreachable := errors.AsType[*net.OpError](err)
	switch {
	case ExitCode(err) == 2:
		return api.Error{Code: api.CodeInvalid}
	case errors.Is(err, ErrDifferent):
		return api.Error{Code: codeDifferent}
	case errors.Is(err, ErrUnsafe):
		return api.Error{Code: codeUnsafe}
	case silent, unreachable, ChangeCutOff(err):
		return api.Error{Code: api.CodeUnavailable}
	}
	return api.Error{Code: codeFailed}
}
