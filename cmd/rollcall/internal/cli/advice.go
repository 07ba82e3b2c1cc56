package cli

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"syscall"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/system/neterr"
	"rollcall/internal/text/address"
)

// HasCode reports whether a server has answered with an error that has one of the codes.
func HasCode(err error, codes ...api.Code) bool {
	e, ok := errors.AsType[*api.Error](err)
	return ok && slices.Contains(codes, e.Code)
}

// nextStepError is the result of [WithNextStep].
type nextStepError struct {
	error
	next string
}

func (e nextStepError) Error() string { return e.error.Error() + "\n" + e.next }

func (e nextStepError) Unwrap() error { return e.error }

// WithNextStep returns err with further lines. They stay also where the runner replaces the text of err by its advice.
func WithNextStep(err error, next string) error { return nextStepError{err, next} }

// explain adds the cause and the next step to the errors that any call of a server can have.
func (t *Tool) explain(s *Spec, err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[nextStepError](err); ok {
		return WithNextStep(t.explain(s, e.error), e.next)
	}
	if errors.Is(err, admin.ErrNotRollcall) {
		return fmt.Errorf("%w\nName a Rollcall node with --server HOST:PORT.%s", err, t.originNote())
	}
	if next := t.tokenAdvice(err); next != "" { // it replaces the general advice of the client and the server
		return Reword(err, errors.New(next))
	}
	if next := transportAdvice(s, err); next != "" {
		if text, _, binary := strings.Cut(err.Error(), ` "\x00`); binary { // net/http quotes the frames of gRPC
			err = errors.New(text)
		}
		return fmt.Errorf("%w\n%s", err, next)
	}
	if next := t.dataDirAdvice(err); next != "" {
		return fmt.Errorf("%w\n%s", t.explainSilence(s, err), next)
	}
	return t.explainSilence(s, err)
}

// transportAdvice recognizes a wrong port, scheme or CA.
func transportAdvice(s *Spec, err error) string {
	_, untrusted := errors.AsType[x509.UnknownAuthorityError](err)
	request, unanswered := errors.AsType[*url.Error](err)
	_, misnamed := errors.AsType[x509.HostnameError](err)
	const trust = "The CA of the certificate is not trusted: name its PEM file with --ca. `rollcall ca` prints that of a cluster"
	switch {
	case untrusted && s.ReadsNacos:
		return trust + ". For the Nacos server, name the file in SSL_CERT_FILE"
	case untrusted:
		return trust
	case misnamed:
		return "Call the server by a name that its certificate has, as in https://NAME:8848"
	case errors.Is(err, http.ErrSchemeMismatch):
		return "That port has no TLS: write http:// instead of https://"
	case ChangeCutOff(err):
		return "The connection ended without an answer. The change may have been made: look before you repeat it. " +
			"If this is the gRPC port (9848 by default), name the main port, which is 1000 lower (8848)"
	case unanswered && (connectionEnded(request) || isMalformed(request)):
		return "The port gave no HTTP answer. If it is the gRPC port (9848 by default), name the main port, which is 1000 lower (8848)"
	}
	return ""
}

// ChangeCutOff reports whether the connection of a request that may write has ended before the answer.
func ChangeCutOff(err error) bool {
	request, ok := errors.AsType[*url.Error](err)
	return ok && !strings.EqualFold(request.Op, http.MethodGet) && connectionEnded(request)
}

func connectionEnded(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || neterr.Is(err, syscall.ECONNRESET)
}

// isMalformed reports whether the answer to a request is not HTTP. net/http has only a text for that.
func isMalformed(request *url.Error) bool {
	return strings.Contains(request.Err.Error(), "malformed HTTP") //nolint:gocritic // a text of net/http
}

// refusalReason returns why Rollcall has refused the credentials; empty for other errors, and for those of a Nacos server.
func refusalReason(err error) string {
	if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeUnauthenticated && !errors.Is(err, admin.ErrNotAllowed) {
		return e.Reason
	}
	return ""
}

// tokenAdvice returns the cause and the next step if the server has refused the token; empty otherwise.
func (t *Tool) tokenAdvice(err error) string {
	cause, refused := map[string]string{
		api.ReasonTokenInvalid: "is not valid", api.ReasonTokenExpired: "has expired",
		api.ReasonTokenForeign: "belongs to another cluster, or its key was rotated",
	}[refusalReason(err)]
	switch file, origin := t.TokenFile(); {
	case !refused:
		return ""
	case t.Variables["ROLLCALL_TOKEN"] != "":
		return "the token in ROLLCALL_TOKEN " + cause + ": replace it, or unset it and use `rollcall login USER`"
	case file != "":
		return fmt.Sprintf("the token in %s, %s, %s: replace it", file, origin, cause)
	}
	return "the saved token " + cause + ": log in again with `rollcall login USER` or " +
		"`rollcall login --provider NAME`, or forget it with `rollcall logout`"
}

// dataDirAdvice returns the next step if the permission to read the data directory may have avoided an error.
func (t *Tool) dataDirAdvice(err error) string {
	at, invalid := address.Parse(t.Server)
	refused := refusalReason(err) != "" && invalid == nil && ofThisMachine(at.Host)
	notFound := neterr.Is(err, syscall.ECONNREFUSED) && t.origin == "" && !t.Given("server") // the directory has the port
	if !refused && !notFound {
		return ""
	}
	if _, err := os.ReadDir(t.DataDir); !errors.Is(err, fs.ErrPermission) {
		return ""
	}
	return fmt.Sprintf("You may not read the data directory %s. With sudo, the command finds its node and needs no credentials", t.DataDir)
}

// explainSilence adds the next step to the error of an unanswered request.
func (t *Tool) explainSilence(s *Spec, err error) error {
	request, ok := errors.AsType[*url.Error](err)
	if !ok || admin.Silence(request) == "" {
		return err
	}
	u, invalid := url.Parse(request.URL)
	if invalid != nil {
		return err
	}
	text := err.Error() + "."
	if _, named := errors.AsType[*admin.SilenceError](err); !named { // the SDK has made the request
		text = fmt.Sprintf("%v\n%v.", err, &admin.SilenceError{Host: u.Host, Err: request})
	}
	if op, ok := errors.AsType[*net.OpError](request); (!ok || op.Op != "dial") && !strings.EqualFold(request.Op, http.MethodGet) {
		text += " The change may have been made: look before you repeat it."
	}
	switch at, _ := address.Parse(t.Server); {
	case u.Host != at.HostPort() && (!at.Web || u.Hostname() != at.Host):
		text += " Is that server up?"
	case s.OneNode:
		text += " Is the node up? This command asks no other node." + t.originNote()
	default:
		text += " Is the node up?" + t.originNote() + " Name other nodes with --server HOST:PORT,HOST:PORT"
	}
	return Reword(&api.Error{Code: api.CodeUnavailable}, errors.New(text))
}
