package web

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// stallTimeout ends an upload whose client sends nothing.
const stallTimeout = 30 * time.Second

// LongBody returns the body of an upload. It may take until end, but a read fails after 30 s without data.
func LongBody(w http.ResponseWriter, r *http.Request, end time.Time) io.ReadCloser {
	return &longBody{r.Body, http.NewResponseController(w), end}
}

// ErrStalled is in the error of a [LongBody] that makes no progress.
var ErrStalled = errors.New("the client has sent no data")

type longBody struct {
	io.ReadCloser
	control *http.ResponseController
	end     time.Time
}

// Read ignores the errors of deadlines: that of the port stays then.
func (b *longBody) Read(p []byte) (int, error) {
	deadline := time.Now().Add(stallTimeout)
	if b.end.Before(deadline) {
		deadline = b.end
	}
	_ = b.control.SetReadDeadline(deadline)
	n, err := b.ReadCloser.Read(p)
	// After the body, net/http reads on to notice a disconnect, and a timeout of that read cancels the request.
	switch {
	case err == nil:
		_ = b.control.SetReadDeadline(b.end)
	case errors.Is(err, io.EOF):
		_ = b.control.SetReadDeadline(time.Time{})
	case deadline.Before(b.end) && !time.Now().Before(deadline):
		err = fmt.Errorf("%w for %v: %w", ErrStalled, stallTimeout, err)
	}
	return n, err
}
