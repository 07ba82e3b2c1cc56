package adminapi

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/frontend/web"
)

const (
	maxSnapshot     = 1 << 30          // bytes that a client may send
	uploadTimeout   = 10 * time.Minute // for all of them
	restoreTimeout  = 3 * time.Minute  // after that
	downloadTimeout = 30 * time.Second // without a byte that the client has read
)

// saveSnapshot streams all persistent data.
func saveSnapshot(q *request) (any, error) {
	stale, err := q.Flag("stale")
	if err != nil {
		return nil, err
	}
	err = q.Backend.Operator.Save(q.Context(), download{q}, stale)
	if err != nil && q.begun {
		q.Backend.Log.Warn("a snapshot was not sent completely", "err", err)
	}
	return "", err
}

// download is a response. Its header is sent with the first byte.
type download struct{ *request }

// Write implements io.Writer.
func (d download) Write(p []byte) (int, error) {
	if !d.begun {
		d.begun = true
		d.w.Header().Set("Content-Type", "application/octet-stream")
	}
	if err := http.NewResponseController(d.w).SetWriteDeadline(time.Now().Add(downloadTimeout)); err != nil {
		return 0, err
	}
	return d.w.Write(p)
}

// restoreSnapshot replaces all persistent data by the body; with dryRun it reports what would
// change.
func restoreSnapshot(q *request) (any, error) {
	dryRun, err := q.Flag("dryRun")
	if err != nil {
		return nil, err
	}
	options := api.RestoreOptions{DryRun: dryRun}
	if options.WithoutSealed, err = q.Flag("withoutSealed"); err != nil {
		return nil, err
	}
	for _, secrets := range q.Header.Values(api.BackupSecretHeader) {
		options.SecretFile = append(options.SecretFile, strings.ReplaceAll(secrets, ",", "\n")+"\n"...)
	}
	end := time.Now().Add(uploadTimeout)
	if err := http.NewResponseController(q.w).SetWriteDeadline(end.Add(restoreTimeout)); err != nil {
		q.Backend.Log.Debug("extend the deadline", "err", err)
	}
	restored, err := q.Backend.Operator.Restore(q.Context(), http.MaxBytesReader(q.w, web.LongBody(q.w, q.Request, end), maxSnapshot), options)
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		err = &naming.InvalidError{Fault: naming.FaultValue, Field: "body", Text: fmt.Sprintf("the backup is larger than %d bytes", maxSnapshot)}
	}
	if errors.Is(err, web.ErrStalled) {
		err = &naming.InvalidError{Fault: naming.FaultValue, Field: "body", Text: "the backup is incomplete, and nothing was restored: " + web.ErrStalled.Error()}
	}
	return restored, err
}
