package adminapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/approval"
	"rollcall/internal/config/attribute"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/frontend/web"
)

// writeError answers with an [api.Error]. If that has a field but no value, it takes the value from the query.
func writeError(w http.ResponseWriter, err error, query web.Params) {
	e := *translate(err)
	e.Value = cmp.Or(e.Value, naming.Clip(query[e.Field]))
	if text, ok := appconfig.ForAuthor(err); ok {
		e.Text = text
	}
	if e.Code == api.CodeNotFound {
		e.Reason = cmp.Or(e.Reason, string(naming.RuleUnknown))
	}
	if e.Code == api.CodeUnauthenticated {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	encoded, _ := json.Marshal(e) // strings have no error
	if detailed, ok := errors.AsType[*api.ImportError](err); ok {
		encoded, _ = json.Marshal(detailed)
	}
	if detailed, ok := errors.AsType[*api.InstancesError](err); ok {
		encoded, _ = json.Marshal(detailed)
	}
	if detailed, ok := errors.AsType[*api.RestoreError](err); ok {
		encoded, _ = json.Marshal(detailed)
	}
	writeJSON(w, e.Code.Status(), encoded)
}

// translate gives an error of the core its code, its reason and a general hint. A handler with a better hint
// returns an [*api.Error] itself.
func translate(err error) *api.Error {
	if e, ok := errors.AsType[*api.Error](err); ok {
		return e
	}
	if e, ok := errors.AsType[*access.PartialError](err); ok {
		code, hint := classify(e.Err)
		return &api.Error{
			Code: code, Text: e.Error(), Hint: hint, Reason: api.ReasonPartial, Value: strings.Join(e.Names, ","),
		}
	}
	if e, ok := errors.AsType[*appconfig.SyntaxError](err); ok {
		hint := "rollcall appconfig check tests a file without publishing it"
		return &api.Error{
			Code: api.CodeInvalid, Text: err.Error(), Hint: hint,
			Reason: api.ReasonSyntax, Field: "content", Line: e.Fault.Line, Column: e.Fault.Column,
		}
	}
	if e, ok := errors.AsType[*appconfig.ConflictError](err); ok {
		newest := strconv.FormatInt(e.Unseen[0].Number, 10)
		return &api.Error{
			Code: api.CodeConflict, Text: e.Error(), Reason: api.ReasonUnseen, Field: "discard", Value: newest,
			Hint: "to discard it, add --discard " + newest + " (in the API: discard)",
		}
	}
	if e, ok := errors.AsType[*approval.RequiredError](err); ok {
		return &api.Error{
			Code: api.CodeApprovalRequired, Text: "changes in " + e.Namespace + " need approval by a member of " + e.Approvers,
			Hint: "add --propose and --note (in the API: propose and note)",
		}
	}
	out := &api.Error{Text: err.Error()}
	out.Code, out.Hint = classify(err)
	if _, full := errors.AsType[*appconfig.FullError](err); full {
		out.Reason, out.Field = string(naming.RuleQuota), "content"
	} else if broken, ok := errors.AsType[*naming.InvalidError](err); ok {
		out.Reason, out.Field, out.Value = string(ruleOf(broken)), fieldName(broken.Field), naming.Clip(broken.Value)
		if broken.Rule == naming.RuleLength || broken.Rule == naming.RuleCount {
			out.Limit, _ = strconv.ParseInt(broken.Detail, 10, 64) // 0 if the core reports none
		}
	} else if why, refused := access.Refused(err); refused {
		out.Reason, out.Identity = reasonOf(why), why.Identity
	} else {
		out.Reason = whyUnavailable(err)
	}
	return out
}

// whyUnavailable returns the reason of an error of the stores; empty for any other.
func whyUnavailable(err error) string {
	switch {
	case isUnknownOutcome(err):
		return api.ReasonUnknownOutcome
	case errors.Is(err, consistency.ErrReadOnly):
		return api.ReasonReadOnly
	case errors.Is(err, consistency.ErrNoLeader):
		return api.ReasonNoLeader
	}
	return ""
}

// fieldName returns the name that this API has for a parameter of Nacos.
func fieldName(parameter string) string {
	for _, a := range attribute.All() {
		if a.Param == parameter {
			return a.Name
		}
	}
	return cmp.Or(map[string]string{
		"namespaceId": "namespace", "namespaceId/tenant": "namespace", "namespaceShowName": "name", "namespaceDesc": "description",
		"serviceName": "service", "groupName": "group", "clusterName": "cluster", "Metadata": "metadata", "version": "position",
		"mcpName": "name", "agentName": "name",
	}[parameter], parameter)
}

// withFieldName translates an error whose text may begin with a parameter of Nacos.
func withFieldName(broken *naming.InvalidError) *api.Error {
	e := translate(broken)
	if broken.Predicate != "" {
		e.Text = e.Field + " " + broken.Predicate
	}
	return e
}

// ruleOf returns the rule of an error, or else the one that follows from its fault.
func ruleOf(e *naming.InvalidError) naming.Rule {
	return cmp.Or(e.Rule, map[naming.Fault]naming.Rule{
		naming.FaultMissing: naming.RuleRequired, naming.FaultInstanceUnknown: naming.RuleUnknown, naming.FaultResourceUnknown: naming.RuleUnknown,
	}[e.Fault])
}

// reasonOf returns why a caller is not authenticated; empty if the caller is.
func reasonOf(why *access.RefusedError) string {
	if why.Reason == access.ReasonProvider && why.Busy {
		return api.ReasonProviderDown
	}
	if why.Limited() {
		return api.ReasonLoginLimit
	}
	return map[access.Reason]string{
		access.ReasonUnbound: api.ReasonUnbound, access.ReasonProvider: api.ReasonProviderRefused,
		access.ReasonLogin: api.ReasonCredentials, access.ReasonAddress: api.ReasonCredentials,
		access.ReasonToken: api.ReasonTokenInvalid, access.ReasonExpired: api.ReasonTokenExpired, access.ReasonSignature: api.ReasonTokenForeign,
	}[why.Reason]
}

func isUnknownOutcome(err error) bool {
	return errors.Is(err, consistency.ErrUnknownOutcome) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
}

// classify returns the code and the general hint for an error of the core.
func classify(err error) (code api.Code, hint string) {
	is := func(targets ...error) bool {
		return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
	}
	fault := func(faults ...naming.Fault) bool {
		invalid, ok := errors.AsType[*naming.InvalidError](err)
		return ok && (len(faults) == 0 || slices.Contains(faults, invalid.Fault))
	}
	broken, _ := errors.AsType[*naming.InvalidError](err)
	why, refused := access.Refused(err)
	whole, byPort := errors.AsType[*web.Error](err)
	code, hint = api.CodeInternal, "see the log of this node"
	switch {
	case isUnknownOutcome(err):
		code, hint = api.CodeUnavailable, "read the present state before you repeat a change"
	case refused && why.Reason == access.ReasonProvider:
		code, hint = api.CodeUnauthenticated, "log in again; an administrator can see each step with rollcall auth test"
		if why.Busy {
			code, hint = api.CodeUnavailable, "local users can still log in; an administrator can see each step with rollcall auth test"
		}
	case refused && why.Reason == access.ReasonUnbound:
		code, hint = api.CodeForbidden, "rollcall role list shows the bindings to an administrator"
	case refused && why.Busy,
		is(access.ErrStarting, consistency.ErrNoLeader, consistency.ErrReadOnly, consistency.ErrNotReady, consistency.ErrClosed, consistency.ErrUnreachable):
		code, hint = api.CodeUnavailable, "try again, or ask another node; rollcall node list shows their state"
	case refused && why.Known:
		code = api.CodeForbidden
		hint = "rollcall whoami (" + endpoint.GetSession.String() + ") shows your permissions"
	case refused && why.Limited():
		code, hint = api.CodeUnauthenticated, hintLoginLimit
	case refused:
		code, hint = api.CodeUnauthenticated, "send a valid token as Authorization: Bearer TOKEN, or a name and a password with curl -u"
	case byPort && whole.Status == http.StatusNotFound:
		code, hint = api.CodeNotFound, "check the settings of the node"
	case byPort && whole.Status == http.StatusRequestEntityTooLarge:
		code, hint = api.CodeLimit, "send less in one request"
	case byPort && whole.Status == http.StatusUnsupportedMediaType:
		code, hint = api.CodeInvalid, api.HintInvalid
	case byPort && whole.Status == http.StatusServiceUnavailable:
		code = api.CodeUnavailable
		hint = "try again, or ask another node"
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
	return code, hint
}
