package admin

import (
	"errors"
	"fmt"
	"net"
	"syscall"

	"rollcall/internal/protocol/httpcall"
	"rollcall/internal/system/neterr"
)

// Silence returns in a word or two why a server gave no answer; empty: that is not the error.
func Silence(err error) string {
	_, unresolved := errors.AsType[*net.DNSError](err)
	timeout, ok := errors.AsType[net.Error](err)
	switch {
	case unresolved:
		return "unknown host"
	case neterr.Is(err, syscall.ECONNREFUSED):
		return "refused"
	case neterr.Is(err, syscall.ENETUNREACH, syscall.EHOSTUNREACH):
		return "no route"
	case ok && timeout.Timeout():
		return "timeout"
	}
	return ""
}

// SilenceError names the server and the result of [Silence], in place of the words of net/http.
type SilenceError struct {
	Host string
	Err  error
}

func (e *SilenceError) Error() string {
	return fmt.Sprintf("no answer from %s (%s)", e.Host, Silence(e.Err))
}

func (e *SilenceError) Unwrap() error { return e.Err }

// ForPeople returns a Client that returns a [*SilenceError] where it can. Logs are better off with the details.
func (c *Client) ForPeople() *Client {
	other := *c
	other.forPeople = true
	return &other
}

// unanswered returns the error of a request as [Client.ForPeople] has selected.
func (c *Client) unanswered(err error) error {
	e, ok := errors.AsType[*httpcall.NoAnswerError](err)
	if !ok || !c.forPeople || Silence(err) == "" {
		return err
	}
	return &SilenceError{Host: e.Host, Err: err}
}
