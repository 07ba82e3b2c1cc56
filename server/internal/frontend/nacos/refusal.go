package nacos

import (
	"context"
	"errors"
	"net/http"

	"rollcall/consistency"
	"rollcall/internal/config/approval"
	"rollcall/internal/wire"
	"rollcall/naming"
	"rollcall/server/internal/ai"
)

// Answer describes the answer to a failed request. A handler whose route answers differently from
// the others changes the result of [Refusal] and returns it as its error.
type Answer struct {
	Status int    // HTTP status
	Code   int    // result code of v2 and v3
	Text   string // for the client
	// Param reports an invalid parameter. HTTP answers it in plain text on every path, gRPC
	// in the response type of the request.
	Param bool
	// Wrapped is the text in the form that the protocol uses for runtime errors.
	Wrapped string

	unapproved error // see Unwrap
}

// Unwrap returns the [*approval.RequiredError] behind the answer, if any, so that the gate can report it.
func (a Answer) Unwrap() error { return a.unapproved }

func (a Answer) Error() string { return a.Text }

// Thrown returns the answer in the form of an exception that no handler of Nacos catches.
func (a Answer) Thrown() Answer {
	a.Wrapped = "caused: " + a.Text + ";"
	return a
}

var faults = map[naming.Fault]struct{ status, code int }{ //nolint:gochecknoglobals // a constant table
	naming.FaultMissing:          {http.StatusBadRequest, wire.CodeParameterMissing},
	naming.FaultInstance:         {http.StatusBadRequest, wire.CodeInstance},
	naming.FaultWeight:           {http.StatusBadRequest, wire.CodeWeight},
	naming.FaultMetadata:         {http.StatusBadRequest, wire.CodeMetadata},
	naming.FaultSelector:         {http.StatusBadRequest, wire.CodeSelector},
	naming.FaultKind:             {http.StatusBadRequest, wire.CodeServerError},
	naming.FaultServiceUnknown:   {http.StatusBadRequest, wire.CodeServiceUnknown},
	naming.FaultServiceExists:    {http.StatusBadRequest, wire.CodeServiceExists},
	naming.FaultServiceNotEmpty:  {http.StatusBadRequest, wire.CodeServiceNotEmpty},
	naming.FaultInstanceUnknown:  {http.StatusNotFound, wire.CodeInstanceUnknown},
	naming.FaultResourceUnknown:  {http.StatusNotFound, wire.CodeNotFound},
	naming.FaultCatalogUnknown:   {http.StatusNotFound, wire.CodeServerError},
	naming.FaultHealthMissing:    {http.StatusBadRequest, wire.CodeHealthMissing},
	naming.FaultHealthChecked:    {http.StatusBadRequest, wire.CodeHealthChecked},
	naming.FaultNamespace:        {http.StatusBadRequest, wire.CodeNamespace},
	naming.FaultNamespaceUnknown: {http.StatusNotFound, wire.CodeNamespaceUnknown},
	naming.FaultNamespaceExists:  {http.StatusBadRequest, wire.CodeNamespaceExists},
	naming.FaultState:            {http.StatusBadRequest, wire.CodeState},
	naming.FaultMediaType:        {http.StatusBadRequest, wire.CodeMediaType},
	naming.FaultOther:            {http.StatusBadRequest, wire.CodeServerError},
}

// Refusal translates an error of the core into the answer to the client.
func Refusal(err error) Answer {
	out := Answer{Status: http.StatusInternalServerError, Code: wire.CodeServerError, Text: Text(err)}
	if e, ok := errors.AsType[*approval.RequiredError](err); ok {
		out.unapproved = e
	}
	var invalid *naming.InvalidError
	var ofAI *ai.Error
	switch {
	case errors.As(err, &out):
	case errors.As(err, &ofAI):
		out.Status = aiReasons[ofAI.Reason].status
		out.Code = aiReasons[ofAI.Reason].code
	case errors.As(err, &invalid):
		out.Status, out.Code, out.Param = http.StatusBadRequest, wire.CodeParameterInvalid, invalid.Fault == naming.FaultParam
		if f, ok := faults[invalid.Fault]; ok {
			out.Status, out.Code = f.status, f.code
		}
		if invalid.Rule == naming.RuleCount && invalid.Field == "releases" {
			out.Code = wire.CodeTooManyReleases
		}
		if invalid.Fault == naming.FaultKind {
			out.Wrapped = "errCode: 400, errMsg: " + out.Text + " "
		}
		if invalid.Fault == naming.FaultAccount {
			out = out.Thrown()
		}
	case errors.Is(err, consistency.ErrNoLeader), errors.Is(err, consistency.ErrReadOnly), errors.Is(err, consistency.ErrNotReady),
		errors.Is(err, consistency.ErrClosed), errors.Is(err, consistency.ErrUnknownOutcome),
		errors.Is(err, consistency.ErrUnreachable), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		out.Status = http.StatusServiceUnavailable
	}
	return out
}
