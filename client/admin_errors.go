package client

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/address"
	"rollcall/internal/printable"
)

// refusedError is an answer other than 200.
type refusedError struct {
	status, code int // code: Nacos's own number, 0 if the answer has none
	text         string
	cause        error  // an *api.Error, or nil
	body         []byte // of an *api.Error, which may have further fields
}

func (e *refusedError) Error() string { return e.text }

func (e *refusedError) Unwrap() error { return e.cause }

// refusal returns an error with the message of the server.
func (c *Admin) refusal(status int, text []byte) error {
	if own := new(api.Error); json.Unmarshal(text, own) == nil && own.Code != "" && own.Text != "" {
		if own.Code == api.CodeUnauthenticated { // the hint of the server is for curl
			return &refusedError{status: status, text: printable.Text(own.Text) + "." + loginAdvice, cause: own}
		}
		return &refusedError{status: status, text: printable.Text(own.Error()), cause: own, body: text}
	}
	text = text[:min(len(text), 64<<10)]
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
	if strings.HasSuffix(body.Message, unknownUser) {
		body.Message += loginAdvice
	} else if rule, ok := strings.CutPrefix(body.Message, unknownUser+" "); ok && strings.HasSuffix(rule, "log in") {
		body.Message = rule + " with `rollcall login USER`" // the caller has named no user
	}
	return &refusedError{status: status, code: body.Code, text: fmt.Sprintf("%s answered %d %s: %s", c.base.Host, status, http.StatusText(status), printable.Text(body.Message))}
}

// isPage reports whether an answer is HTML or XML, which no call of the API returns.
func isPage(text []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(text), []byte("<")) }

// pathAdvice returns the next step after a call that the server does not know.
func (c *Admin) pathAdvice() string {
	if c.at.Path != address.DefaultPath {
		return fmt.Sprintf("check the context path %q in the address; without one, %s is used", cmp.Or(c.at.Path, "/"), address.DefaultPath)
	}
	return "check the port and the context path in the address; a node of an earlier release may need an upgrade"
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
