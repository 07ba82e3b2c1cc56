package adminapi

import (
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/nacos"
	"rollcall/server/internal/frontend/web"
)

// formBody describes the body of an error of a form-style route: a line of text, or the JSON of Nacos.
type formBody string

func (formBody) MediaType() string { return "*/*" }

// formError is an error with its response.
type formError struct {
	cause       *api.Error // for the header api.ErrorHeader and the audit log
	status      int
	contentType string // empty: none
	body        []byte
}

func (e *formError) Error() string { return e.cause.Text }

func (e *formError) Unwrap() error { return e.cause }

// released returns an error that is answered with the status of its code and a line of text.
func released(cause *api.Error) *formError {
	return errorLine(cause, cause.Code.Status(), cause.Text)
}

func errorLine(cause *api.Error, status int, text string) *formError {
	return &formError{cause, status, web.PlainText, []byte(text + "\n")}
}

// asAnswered gives an invalid request the sentence of the response, for the audit log. Errors about
// accounts keep their own words, which name the next step.
func asAnswered(err error) error {
	invalid, ok := errors.AsType[*naming.InvalidError](err)
	if !ok {
		return err
	}
	cause, r := *translate(err), nacos.Refusal(err)
	cause.Field, _, _ = strings.Cut(invalid.Field, "/") // the first of its names in Nacos
	if invalid.Fault != naming.FaultAccount {
		cause.Text = r.Text
	}
	return errorLine(&cause, r.Status, cause.Text)
}

// formErrorOf returns the response to an error of a request for a path.
func formErrorOf(err error, path string) *formError {
	if e, ok := errors.AsType[*formError](err); ok {
		return e
	}
	cause := translate(err)
	why, refused := access.Refused(err)
	if refused && why.Busy {
		err = web.NewError(http.StatusServiceUnavailable, nacos.Text(why))
	}
	switch whole, ok := errors.AsType[*web.Error](err); {
	case ok:
		return &formError{cause, whole.Status, web.JSON, whole.Body(path)}
	case refused:
		return errorLine(cause, http.StatusForbidden, nacos.Text(why))
	case errors.Is(err, access.ErrStarting):
		return &formError{cause, http.StatusServiceUnavailable, "", []byte("server is STARTINGnow, please try again later!")}
	}
	if e, ok := errors.AsType[*api.Error](err); ok {
		return errorLine(e, e.Code.Status(), e.Error())
	}
	r := nacos.Refusal(err)
	if cause.Reason == api.ReasonPartial {
		return errorLine(cause, r.Status, cause.Text)
	}
	return errorLine(cause, r.Status, r.Text)
}

// writeFormError answers with the released status and body, and with the code and the parameters in a header.
func writeFormError(w http.ResponseWriter, path string, err error) {
	e := formErrorOf(err, path)
	fields := url.Values{"code": {string(e.cause.Code)}, "reason": {e.cause.Reason}, "field": {e.cause.Field}, "value": {e.cause.Value}}
	maps.DeleteFunc(fields, func(_ string, values []string) bool { return values[0] == "" })
	if e.cause.Limit != 0 {
		fields.Set("limit", strconv.FormatInt(e.cause.Limit, 10))
	}
	w.Header().Set(api.ErrorHeader, fields.Encode())
	web.Write(w, e.status, e.contentType, e.body)
}
