package web

import (
	"fmt"
	"net/http"
	"strconv"
	"time"

	"rollcall/internal/wire"
)

// Content types in the spelling of Nacos.
const (
	PlainText = "text/plain;charset=UTF-8"
	JSON      = "application/json"
)

// WarningHeader reports a doubt about a change that has succeeded, such as a syntax error, where the body has no place for it.
const WarningHeader = "Rollcall-Warning"

// ISOTime is the format of times in the JSON of Nacos.
const ISOTime = "2006-01-02T15:04:05.000-07:00"

// Write writes a complete response. With an empty content type it has none.
func Write(w http.ResponseWriter, status int, contentType string, body []byte) {
	h := w.Header()
	if contentType == "" {
		h["Content-Type"] = nil // also keeps the library from guessing one
	} else {
		h["Content-Type"] = []string{contentType}
	}
	h["Content-Length"] = []string{strconv.Itoa(len(body))}
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

// Error refuses a request as a whole, in the form that Nacos uses before any handler (protocol/http.md 1.5).
type Error struct {
	Status  int
	Message string
}

// NewError returns an error with an HTTP status.
func NewError(status int, message string) *Error { return &Error{status, message} }

func (e *Error) Error() string { return e.Message }

// Body encodes the error as JSON.
func (e *Error) Body(path string) []byte {
	return fmt.Appendf(nil, `{"timestamp":%q,"status":%d,"error":%q,"message":%s,"path":%s}`, time.Now().UTC().Format(ISOTime),
		e.Status, http.StatusText(e.Status), wire.AppendString(nil, e.Message), wire.AppendString(nil, path))
}

// Write answers a request with the error.
func (e *Error) Write(w http.ResponseWriter, r *http.Request) {
	Write(w, e.Status, JSON, e.Body(SentPath(r)))
}
