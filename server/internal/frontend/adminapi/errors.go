package adminapi

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/appconfig"
	"rollcall/server/internal/frontend/web"
)

// writeError answers with an [api.Error].
func writeError(w http.ResponseWriter, err error) {
	e := *translate(err)
	e.Text = appconfig.ForAuthor(e.Text, err)
	if e.Code == api.CodeUnauthenticated {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	encoded, _ := json.Marshal(e) // strings have no error
	if detailed, ok := errors.AsType[*api.ImportError](err); ok {
		encoded, _ = json.Marshal(detailed)
	}
	writeJSON(w, e.Code.Status(), encoded)
}

// translate gives an error of the core its code and a general hint. A handler with a better hint
// returns an [*api.Error] itself.
func translate(err error) *api.Error {
	if e, ok := errors.AsType[*api.Error](err); ok {
		return e
	}
	if e, ok := errors.AsType[*appconfig.SyntaxError](err); ok {
		hint := "rollcall appconfig check tests a file without publishing it"
		return &api.Error{Code: api.CodeInvalid, Text: err.Error(), Hint: hint, Line: e.Fault.Line, Column: e.Fault.Column}
	}
	is := func(targets ...error) bool {
		return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
	}
	fault := func(faults ...naming.Fault) bool {
		invalid, ok := errors.AsType[*naming.InvalidError](err)
		return ok && (len(faults) == 0 || slices.Contains(faults, invalid.Fault))
	}
	broken, _ := errors.AsType[*naming.InvalidError](err)
	why, refused := access.Refused(err)
	_, byPort := errors.AsType[*web.Error](err)
	code, hint := api.CodeInternal, "see the log of this node"
	switch {
	case is(consistency.ErrUnknownOutcome, context.DeadlineExceeded, context.Canceled):
		code, hint = api.CodeUnavailable, "read the present state before you repeat a change"
	case refused && why.Busy,
		is(access.ErrStarting, consistency.ErrNoLeader, consistency.ErrReadOnly, consistency.ErrNotReady, consistency.ErrClosed, consistency.ErrUnreachable):
		code, hint = api.CodeUnavailable, "try again, or ask another node; rollcall node list shows their state"
	case refused && why.Known:
		code, hint = api.CodeForbidden, "rollcall whoami and GET "+prefix+"session show your permissions"
	case refused:
		code, hint = api.CodeUnauthenticated, "send a valid token as Authorization: Bearer TOKEN, or a name and a password with curl -u"
	case byPort:
		code, hint = api.CodeForbidden, "call the node directly, at the address and with the scheme that it serves"
	case is(appconfig.ErrMissing), fault(naming.FaultServiceUnknown, naming.FaultInstanceUnknown, naming.FaultResourceUnknown, naming.FaultCatalogUnknown, naming.FaultNamespaceUnknown):
		code, hint = api.CodeNotFound, "check the name, the group and the namespace"
	case is(consistency.ErrConflict, appconfig.ErrChanged),
		fault(naming.FaultServiceExists, naming.FaultServiceNotEmpty, naming.FaultNamespaceExists, naming.FaultKind, naming.FaultHealthChecked):
		code, hint = api.CodeConflict, "read the present state, and change the request to fit it"
	case broken != nil && broken.Rule == naming.RuleQuota:
		code, hint = api.CodeLimit, "rollcall namespace list shows the usage"
	case fault():
		code, hint = api.CodeInvalid, api.HintInvalid
	}
	return &api.Error{Code: code, Text: err.Error(), Hint: hint}
}
