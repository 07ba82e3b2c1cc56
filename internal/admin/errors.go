package admin

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/address"
	"rollcall/internal/text/printable"
)

// ErrNotRollcall means that an endpoint of Rollcall's own API was answered by another program: Nacos, a web server,
// or a proxy that does not forward the path. The error of a node, such as for an unknown service, never matches it.
var ErrNotRollcall = errors.New("the server is not a Rollcall node")

// refusedError is an answer other than 200.
type refusedError struct {
	status, code int // code: Nacos's own number, 0 if the answer has none
	text         string
	message      string // as the server has sent it, unless it is an api.Error
	advice       string // follows the text: how to log in to Rollcall
	cause        error  // an *api.Error, ErrNotRollcall, or nil
	body         []byte // set only if it is an api.Error, which may have further fields
}

func (e *refusedError) Error() string { return e.text + e.advice }

func (e *refusedError) Unwrap() error { return e.cause }

// Refusal returns the HTTP status and the Nacos code of the answer, for package nacos.
func (e *refusedError) Refusal() (status, code int) { return e.status, e.code }

// unknownUser is what Nacos answers to a wrong password, an unknown user, and a request without credentials.
const unknownUser = "user not found!"

const loginAdvice = " Log in with `rollcall login USER` or `rollcall login --provider NAME`"

// refusalOf returns the error for the answer to a path. A node gives each error of its own API a code, in the body or
// in [api.ErrorHeader]. A status such as 502 says nothing about the server behind a proxy.
func (c *Client) refusalOf(path string, status int, header http.Header, text []byte) error {
	err := c.refusal(status, header, text)
	if _, coded := errors.AsType[*api.Error](err); coded || strings.HasPrefix(path, address.DefaultPath+"/") {
		return err
	}
	forbidsOwnAPI := status == http.StatusForbidden && strings.HasPrefix(path, endpoint.Prefix)
	if notServed(err) || forbidsOwnAPI {
		return c.notRollcall(status, fmt.Sprint(status, " ", http.StatusText(status)))
	}
	return err
}

// NotRollcall returns an error that is [ErrNotRollcall], for an answer that the caller has found to be foreign.
func (c *Client) NotRollcall(answer string) error { return c.notRollcall(http.StatusOK, answer) }

// notRollcall words [ErrNotRollcall]. The answer of a proxy looks like that of another server, so the text names both
// causes.
func (c *Client) notRollcall(status int, answer string) error {
	text := fmt.Sprintf("%s is not a Rollcall node, or a proxy does not forward the request (the answer is %s): %s",
		c.base.Host, answer, c.pathAdvice())
	return &refusedError{status: status, text: text, cause: ErrNotRollcall}
}

// refusal returns an error with the message of the server.
func (c *Client) refusal(status int, header http.Header, text []byte) error {
	if own := new(api.Error); json.Unmarshal(text, own) == nil && own.Code != "" && own.Text != "" {
		e := &refusedError{status: status, text: printable.Text(own.Error()), cause: own, body: text}
		if own.Code == api.CodeUnauthenticated && own.Reason != api.ReasonProviderRefused { // the hint of the server is for curl
			e.text, e.advice = printable.Text(own.Text)+".", loginAdvice
			own.Reason = cmp.Or(own.Reason, api.ReasonCredentials)
		}
		return e
	}
	e := &refusedError{status: status}
	e.code, e.message = c.messageOf(status, text[:min(len(text), 64<<10)])
	e.text = c.answered(status, e.message)
	cause := causeOf(status, header, e.message)
	if cause == nil {
		return e
	}
	e.cause = cause
	// A node puts the rule that it has applied after the words of Nacos.
	rule, hasRule := strings.CutPrefix(e.message, unknownUser+" ")
	switch {
	case cause.Reason == api.ReasonRemovalPending: // the status would suggest that nothing was stored
		e.text = printable.Text(e.message)
	case cause.Reason != api.ReasonCredentials:
	case hasRule: // the caller has named no user
		e.text = c.answered(status, rule+".")
		e.advice = loginAdvice
	case header.Get(api.ErrorHeader) != "": // the form-style endpoints of a node use the words of Nacos
		e.text = "the credentials are missing, wrong or expired."
		e.advice = loginAdvice
	case strings.HasSuffix(e.message, unknownUser):
		e.advice = loginAdvice
	}
	return e
}

func (c *Client) answered(status int, message string) string {
	return fmt.Sprintf("%s answered %d %s: %s", c.base.Host, status, http.StatusText(status), printable.Text(message))
}

// messageOf reads an error of Nacos, of a form-style endpoint or of a proxy. code is that of Nacos, or 0.
func (c *Client) messageOf(status int, text []byte) (code int, message string) {
	body := struct {
		Code    int
		Message string
		Data    any    // v2 and v3 have the reason here
		Path    string // only in the general error of a web server
	}{}
	if json.Unmarshal(text, &body) != nil || body.Message == "" {
		body.Message = string(bytes.TrimSpace(text))
	}
	switch {
	case status == http.StatusNotFound && (isPage(text) || body.Path != "" || body.Message == "" || body.Message == "404 page not found"):
		body.Message = "it has no such call: " + c.pathAdvice()
	case isPage(text):
		body.Message = "a web page, probably of a proxy: check the address, and whether the server behind it runs"
	}
	if reason, _ := body.Data.(string); !strings.Contains(body.Message, reason) {
		body.Message += ": " + reason
	}
	return body.Code, body.Message
}

// causeOf returns the error that a form-style endpoint reports in [api.ErrorHeader]. Without that header it
// recognizes only a failed authentication, and returns nil for other errors.
func causeOf(status int, header http.Header, message string) *api.Error {
	if v, _ := url.ParseQuery(header.Get(api.ErrorHeader)); v.Get("code") != "" {
		limit, _ := strconv.ParseInt(v.Get("limit"), 10, 64) // 0 if there is none
		return &api.Error{
			Code: api.Code(v.Get("code")), Text: message, Reason: v.Get("reason"), Field: v.Get("field"), Value: v.Get("value"), Limit: limit,
		}
	}
	if reason := authenticationReason(message); reason != "" && (status == http.StatusUnauthorized || status == http.StatusForbidden) {
		return &api.Error{Code: api.CodeUnauthenticated, Text: message, Reason: reason}
	}
	return nil
}

// authenticationReason recognizes the texts of Nacos, which the Nacos endpoints of a node use too.
// It returns "" for others.
func authenticationReason(message string) string {
	has := func(texts ...string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(message, text) })
	}
	switch {
	case has("token invalid!"):
		return api.ReasonTokenInvalid
	case has("token expired!"):
		return api.ReasonTokenExpired
	case has("Invalid signature"):
		return api.ReasonTokenForeign
	case has(unknownUser, "User not found!"):
		return api.ReasonCredentials
	}
	return ""
}

// isPage reports whether an answer is HTML or XML, which no call of the API returns.
func isPage(text []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(text), []byte("<")) }

// unexpectedAnswer returns the error for a success whose content is not that of the call.
func (c *Client) unexpectedAnswer() error {
	return fmt.Errorf("the answer of %s is not that of Rollcall or Nacos: %s", c.base.Host, c.pathAdvice())
}

// pathAdvice returns the next step after a call that the server does not know.
func (c *Client) pathAdvice() string {
	if c.at.Path != address.DefaultPath {
		return fmt.Sprintf("check the context path %q in the address; without one, %s is used", cmp.Or(c.at.Path, "/"), address.DefaultPath)
	}
	return "check the port and the context path in the address"
}

// hasStatus reports whether a server has answered with one of the statuses.
func hasStatus(err error, statuses ...int) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && slices.Contains(statuses, refused.status)
}

// notServed reports whether the server lacks a path, or has turned it off.
func notServed(err error) bool {
	return hasStatus(err, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusGone, http.StatusNotImplemented)
}

// Lasting reports whether repeating a call cannot help: a server has refused the request or its login, or
// lacks the route. Errors of the network and of a node that starts or stops are not lasting.
func Lasting(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.status < http.StatusInternalServerError && refused.status != http.StatusTooManyRequests
}
