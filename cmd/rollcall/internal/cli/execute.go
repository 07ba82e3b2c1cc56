package cli

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/client"
)

// errOutput means that standard output refused a write.
var errOutput = errors.New("the output is lost, but what the command has changed stays")

// Execute runs a command line. It stops the command and fails if the output cannot be written.
func Execute(ctx context.Context, root *cobra.Command) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	root.SetOut(stoppingWriter{root.OutOrStdout(), stop})
	var noTopic error // a help function cannot return it
	help := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if noTopic = CheckHelpTopic(c, append(strings.Fields(c.CommandPath())[1:], c.Flags().Args()...)); noTopic == nil {
			help(c, args)
		}
	})
	c, err := root.ExecuteContextC(ctx)
	if lost := context.Cause(ctx); errors.Is(lost, errOutput) {
		return lost
	}
	if err = cmp.Or(err, noTopic); err == nil {
		return nil
	}
	if hint := TruthValueHint(c); hint != "" && ExitCode(err) == 1 {
		err = fmt.Errorf("%w\n%s", err, hint)
	}
	if next := Advice(c, err); next != "" {
		if text, _, binary := strings.Cut(err.Error(), ` "\x00`); binary { // the frames of gRPC tell a reader nothing
			err = errors.New(text)
		}
		return fmt.Errorf("%w\n%s", err, next)
	}
	if next := lockedFolderAdvice(c, err); next != "" {
		return fmt.Errorf("%w\n%s", explainSilence(c, err), next)
	}
	return explainSilence(c, err)
}

// stoppingWriter calls stop when a write fails.
type stoppingWriter struct {
	to   io.Writer
	stop context.CancelCauseFunc
}

func (w stoppingWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	if err != nil {
		w.stop(fmt.Errorf("%w: %w", err, errOutput))
	}
	return n, err
}

// ChangeCutOff reports whether the connection of a request that may write has ended before the answer.
func ChangeCutOff(err error) bool {
	request, ok := errors.AsType[*url.Error](err)
	return ok && !strings.EqualFold(request.Op, http.MethodGet) &&
		(strings.HasSuffix(request.Error(), "EOF") || strings.Contains(request.Error(), "connection reset by peer"))
}

// Advice returns the cause and the next step for errors that any call of a server can have; empty for others.
func Advice(c *cobra.Command, err error) string {
	has := func(texts ...string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(err.Error(), text) })
	}
	_, untrusted := errors.AsType[x509.UnknownAuthorityError](err)
	_, unanswered := errors.AsType[*url.Error](err)
	const trust = "The authority of the certificate is not trusted: name its PEM file with --ca. `rollcall ca` prints that of a cluster"
	switch {
	case untrusted && c.Name() == "import":
		return trust + ". For the Nacos server, name the file in SSL_CERT_FILE"
	case untrusted:
		return trust
	case errors.Is(err, http.ErrSchemeMismatch):
		return "That port has no TLS: write http:// instead of https://"
	case ChangeCutOff(err):
		return "The connection ended without an answer. The change may have been made: look before you repeat it. " +
			"If this is the gRPC port (9848 by default), name the main port, which is 1000 lower (8848)"
	case unanswered && has("malformed HTTP", "connection reset by peer", ": EOF"):
		return "The port gave no HTTP answer. If it is the gRPC port (9848 by default), name the main port, which is 1000 lower (8848)"
	case errors.Is(err, client.ErrNotAllowed) || !has("token invalid!", "token expired!", "Invalid signature"):
		return ""
	case os.Getenv("ROLLCALL_TOKEN") != "":
		return "The token in ROLLCALL_TOKEN has ended, or is of another cluster: replace it, or unset it and use `rollcall login USER`"
	}
	return "The login has ended: log in again with `rollcall login USER`, or forget it with `rollcall logout`"
}
