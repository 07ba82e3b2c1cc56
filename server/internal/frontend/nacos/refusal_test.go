package nacos

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/wire"
	"rollcall/naming"
)

func TestRefusal(t *testing.T) {
	invalid := func(x naming.Fault) error { return &naming.InvalidError{Fault: x, Text: "text"} }
	for name, c := range map[string]struct {
		err          error
		status, code int
		param        bool
		wrapped      string
	}{
		"parameter":        {invalid(naming.FaultParam), 400, wire.CodeParameterInvalid, true, ""},
		"missing":          {invalid(naming.FaultMissing), 400, wire.CodeParameterMissing, false, ""},
		"instance":         {invalid(naming.FaultInstance), 400, wire.CodeInstance, false, ""},
		"weight":           {invalid(naming.FaultWeight), 400, wire.CodeWeight, false, ""},
		"metadata":         {invalid(naming.FaultMetadata), 400, wire.CodeMetadata, false, ""},
		"value":            {invalid(naming.FaultValue), 400, wire.CodeParameterInvalid, false, ""},
		"selector":         {invalid(naming.FaultSelector), 400, wire.CodeSelector, false, ""},
		"kind":             {invalid(naming.FaultKind), 400, wire.CodeServerError, false, "errCode: 400, errMsg: text "},
		"service unknown":  {invalid(naming.FaultServiceUnknown), 400, wire.CodeServiceUnknown, false, ""},
		"service exists":   {invalid(naming.FaultServiceExists), 400, wire.CodeServiceExists, false, ""},
		"not empty":        {invalid(naming.FaultServiceNotEmpty), 400, wire.CodeServiceNotEmpty, false, ""},
		"instance unknown": {invalid(naming.FaultInstanceUnknown), 404, wire.CodeInstanceUnknown, false, ""},
		"resource unknown": {invalid(naming.FaultResourceUnknown), 404, wire.CodeNotFound, false, ""},
		"wrapped fault":    {fmt.Errorf("register: %w", invalid(naming.FaultWeight)), 400, wire.CodeWeight, false, ""},
		"no leader":        {fmt.Errorf("put: %w", consistency.ErrNoLeader), 503, wire.CodeServerError, false, ""},
		"read-only":        {fmt.Errorf("put: %w", consistency.ErrReadOnly), 503, wire.CodeServerError, false, ""},
		"not reached":      {fmt.Errorf("restore: %w", consistency.ErrUnreachable), 503, wire.CodeServerError, false, ""},
		"not ready":        {consistency.ErrNotReady, 503, wire.CodeServerError, false, ""},
		"closed":           {consistency.ErrClosed, 503, wire.CodeServerError, false, ""},
		"unknown outcome":  {consistency.ErrUnknownOutcome, 503, wire.CodeServerError, false, ""},
		"too late":         {context.DeadlineExceeded, 503, wire.CodeServerError, false, ""},
		"cancelled":        {context.Canceled, 503, wire.CodeServerError, false, ""},
		"another":          {errors.New("oops"), 500, wire.CodeServerError, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, Answer{
				Status: c.status, Code: c.code, Text: c.err.Error(), Param: c.param, Wrapped: c.wrapped,
			}, Refusal(c.err))
			require.NotEmpty(t, wire.CodeMessage(c.code))
			require.NotEmpty(t, http.StatusText(c.status))
		})
	}
}
