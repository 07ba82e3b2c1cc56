package client

import (
	"errors"
	"fmt"
)

var (
	// ErrClosed is returned by calls on a closed client.
	ErrClosed = errors.New("the client is closed")
	// ErrNotConnected is returned by calls that need a server while the client is not
	// connected to one.
	ErrNotConnected = errors.New("not connected to a server")
	// ErrNoInstance is returned by Select for a service without a healthy and enabled
	// instance of a weight above zero.
	ErrNoInstance = errors.New("no instance can be selected")
	// ErrNoConfig is returned by GetConfig for a configuration that does not exist.
	ErrNoConfig = errors.New("the configuration does not exist")
	// ErrConfigChanged is returned by CompareAndPublishConfig if the server has another content.
	ErrConfigChanged = errors.New("the configuration has changed; read it again")
	// ErrUnsupported is returned for an operation that the server does not support.
	ErrUnsupported = errors.New("not supported by the server")
)

// ServerError is the answer of a server that refuses a request.
type ServerError struct {
	Server  string // host:port
	Request string // type of the request, or method and path
	Code    int    // error code of the protocol, else the HTTP status
	Status  int    // HTTP status; 0 over gRPC
	Message string
}

// Error returns the server, the request, the code and the message.
func (e *ServerError) Error() string {
	return fmt.Sprintf("%s refused %s: %d %s", e.Server, e.Request, e.Code, e.Message)
}

// Error codes for the state of the connection or of the server (grpc.md 2.7).
const (
	codeStarting     = 300
	codeUnregistered = 301
	codeNoHandler    = 302 // the server does not know the type of the request
	codeForbidden    = 403
	codeBusy         = 503
	codeGone         = -401
)

// unregistered reports whether the server does not know the gRPC connection. Over HTTP, 301 is a redirect.
func (e *ServerError) unregistered() bool { return e.Code == codeUnregistered && e.Status == 0 }

// final reports whether it is pointless to repeat the request on the same connection.
func final(err error) bool {
	refusal, refused := errors.AsType[*ServerError](err)
	if !refused {
		return errors.Is(err, ErrUnsupported)
	}
	if refusal.Status/100 == 3 { // a redirect, whose status is no code of the protocol
		return true
	}
	switch refusal.Code {
	case codeStarting, codeUnregistered, codeGone, codeBusy:
		return false
	}
	return (refusal.Code < 500 || refusal.Code > 599) && refusal.Status < 500
}

// isRefusal reports whether err is a server's answer.
func isRefusal(err error) bool {
	_, refused := errors.AsType[*ServerError](err)
	return refused
}

// hasCode reports whether err is a server's refusal with a code.
func hasCode(err error, code int) bool {
	refusal, refused := errors.AsType[*ServerError](err)
	return refused && refusal.Code == code
}
