package adminapi

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

const (
	maxSnapshot     = 1 << 30          // bytes that a client may send
	uploadTimeout   = 10 * time.Minute // for all of them
	restoreTimeout  = 3 * time.Minute  // after that
	downloadTimeout = 30 * time.Second // without a byte that the client has read
)

func snapshotRoutes() []route {
	return []route{
		formStyle(inQuery, endpoint.SaveSnapshot, access.Admin, "Save all persistent data", saveSnapshot),
		formStyle(withBackup, endpoint.RestoreSnapshot, access.Admin,
			"Replace all persistent data; the header "+api.BackupSecretHeader+" has the secret of the backup", restoreSnapshot),
		call(endpoint.ListBackups, access.Admin, "The backups that this node has saved", listBackups),
		call(endpoint.GetBackup, access.Admin, "Download a backup that this node has saved", getBackup),
	}
}

// saveSnapshot streams all persistent data.
func saveSnapshot(q *request, query endpoint.SaveQuery) (endpoint.Backup, error) {
	err := q.Backend.Operator.Save(q.Context(), download{q}, query.Stale)
	if err != nil && q.begun {
		problem.Passing(q.Backend.Log, "a snapshot was not sent completely", "err", err)
	}
	return "", err
}

func listBackups(q *request, _, _ none) (api.BackupFiles, error) { return q.Backend.Operator.Backups() }

func getBackup(q *request, query api.BackupQuery, _ none) (endpoint.Backup, error) {
	return "", q.Backend.Operator.CopyBackup(download{q}, query.Name)
}

// download is a response. Its header is sent with the first byte.
type download struct{ *request }

// Write implements io.Writer.
func (d download) Write(p []byte) (int, error) {
	if !d.begun {
		d.begun = true
		d.w.Header().Set("Content-Type", endpoint.Backup("").MediaType())
	}
	if err := http.NewResponseController(d.w).SetWriteDeadline(time.Now().Add(downloadTimeout)); err != nil {
		return 0, err
	}
	return d.w.Write(p)
}

// backupLimit returns the size of the largest backup that a node with this memory accepts, and the error for more.
func backupLimit(memory int64) (limit int64, tooLarge error) {
	const copies = 3 // a restore holds the backup decoded, encoded again, and as the new data
	limit = maxSnapshot
	advice := ""
	if memory > 0 && memory/copies < limit {
		limit = memory / copies
		advice = ", a third of this node's memory: give the nodes more memory, or raise GOMEMLIMIT"
	}
	text := fmt.Sprintf("the backup is larger than %d bytes%s", limit, advice)
	return limit, &naming.InvalidError{Fault: naming.FaultValue, Field: "body", Text: text}
}

// restoreSnapshot replaces all persistent data by the body; with dryRun it reports what would
// change.
func restoreSnapshot(q *request, query endpoint.RestoreQuery) (api.Restored, error) {
	if _, sent := q.Params["plan"]; sent && query.Plan == "" { // it probably comes from an unset variable
		return api.Restored{}, missingValue("plan", "give it a value, or leave it out", "nothing was changed: plan is empty")
	}
	options := api.RestoreOptions{DryRun: query.DryRun, WithoutSealed: query.WithoutSealed, Plan: query.Plan}
	for _, secrets := range q.Header.Values(api.BackupSecretHeader) {
		options.SecretFile = append(options.SecretFile, strings.ReplaceAll(secrets, ",", "\n")+"\n"...)
	}
	limit, tooLarge := backupLimit(q.Backend.Memory)
	if q.ContentLength > limit {
		return api.Restored{}, tooLarge
	}
	web.Expect(q.Request, web.Size{Limit: limit, Upload: true}, true)
	end := time.Now().Add(uploadTimeout)
	if err := http.NewResponseController(q.w).SetWriteDeadline(end.Add(restoreTimeout)); err != nil {
		q.Backend.Log.Debug("extend the deadline", "err", err)
	}
	began := time.Now()
	body := http.MaxBytesReader(q.w, web.LongBody(q.w, q.Request, end), limit)
	restored, err := q.Backend.Operator.Restore(q.Context(), body, options)
	// The snapshot of another cluster keeps the users if it is restored again, but a node may still lack the first restore.
	if err == nil && !query.DryRun && (!restored.KeepsAccess || restored.Foreign) { // the other nodes apply it about as fast
		restored.Lacking = access.AwaitRemoval(q.Context(), q.Backend.Operator, min(time.Since(began), restoreTimeout/4))
	}
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		err = tooLarge
	}
	if errors.Is(err, web.ErrStalled) {
		err = &naming.InvalidError{Fault: naming.FaultValue, Field: "body", Text: "the backup is incomplete, and nothing was restored: " + web.ErrStalled.Error()}
	}
	return restored, err
}
