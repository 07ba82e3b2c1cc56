package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"rollcall/api"
	"rollcall/internal/config/bundle"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
	"rollcall/server/internal/frontend/web"
)

const importTimeout = time.Hour // for the answer

func configRemovalRoutes() []route {
	return []route{call(endpoint.DeleteConfigs, access.WriteConfig,
		"Remove several configurations with their gray releases", removeConfigs)}
}

func importConfigs(q *request, query api.ImportQuery, uploads *transfer.Uploads) (api.Imported, error) {
	query.Namespace = cmp.Or(query.Namespace, naming.DefaultNamespace)
	change, err := q.newChange(query.ImportOptions)
	if err = cmp.Or(err, q.checkImportScope(query)); err != nil {
		return api.Imported{}, err
	}
	steps, err := q.newRollout(query.RolloutOptions, query.Propose)
	if err != nil {
		return api.Imported{}, err
	}
	change.Author.Rollout = steps.ForWrite()
	if q.ContentLength > transfer.MaxUpload {
		const hint = "rollcall appconfig apply sends a dump without its history, or one --group of a zip"
		return api.Imported{}, &api.Error{Code: api.CodeLimit, Text: transfer.ErrTooLarge.Error(), Hint: hint}
	}
	change.Cluster, change.Manual = q.clusterID(), web.FromConsole(q.Request)
	upload := uploads.Begin()
	defer upload.Close()
	web.Expect(q.Request, web.Size{Limit: transfer.MaxUpload, Upload: true}, true)
	if err := upload.Receive(web.LongBody(q.w, q.Request, time.Now().Add(uploadTimeout))); err != nil {
		return api.Imported{}, refusedBody(err)
	}
	tx, err := q.current()
	if err != nil {
		return api.Imported{}, err
	}
	b, err := change.Open(q.Context(), upload, query)
	if err != nil {
		return api.Imported{}, refusedBody(err)
	}
	target := query.Namespace
	if b.Dump { // it names its own namespaces
		target = ""
	}
	var result api.Imported
	began := false
	err = q.inKnownNamespace(target, access.WriteConfig, func() (err error) {
		began = true
		result, err = change.Import(q.Context(), tx, b, query)
		return err
	})
	if !began {
		return result, err
	}
	result.Rollout = steps.ID()
	return result, stopped(result, err, query.Prune)
}

// checkImportScope checks the namespace, the group and the names, and the permissions that prune needs for them.
func (q *request) checkImportScope(query api.ImportQuery) error {
	namespace := query.Namespace
	if namespace == api.AllNamespaces {
		if query.Prune {
			return conflictingValue("prune", "name one namespace", "nothing was written: prune does not apply to all namespaces at once")
		}
		namespace = naming.DefaultNamespace
	}
	err := cmp.Or(checkScope(namespace, query.Group), naming.CheckPattern("dataId", query.DataID))
	if err != nil || !query.Prune {
		return err
	}
	if err := q.refuseEmpty("namespace", "group", "dataId"); err != nil {
		return err
	}
	scope := naming.ServiceKey{Namespace: namespace, Group: cmp.Or(query.Group, "*"), Name: cmp.Or(query.DataID, "*")}
	if err := q.Allow(scope); err != nil {
		return withHint(err, "prune needs permission to write the whole namespace, or all that you select")
	}
	return q.Require(access.ReadConfig, scope) // the result names them
}

// refuseEmpty refuses a removal whose scope is sent without a value, as from an unset variable.
func (q *request) refuseEmpty(parameters ...string) error {
	for _, name := range parameters {
		if value, sent := q.Params[name]; sent && value == "" {
			return missingValue(name, "give it a value, or leave it out",
				"nothing was written: parameter %s is empty, so it is unclear what to remove", name)
		}
	}
	return nil
}

func refusedBody(err error) error {
	if errors.Is(err, transfer.ErrBusy) {
		return err
	}
	const hint = "send a zip with the files GROUP/DATAID or a MySQL dump, for example with curl --data-binary @FILE.zip"
	e := &api.Error{Code: api.CodeInvalid, Text: "the body is refused: " + err.Error(), Hint: hint, Field: "body"}
	switch file, wrong := errors.AsType[*bundle.EncodingError](err); {
	case errors.Is(err, bundle.ErrLimit):
		e.Code = api.CodeLimit
	case wrong:
		e.Reason, e.Value = api.ReasonEncoding, naming.Clip(file.Path)
	case errors.Is(err, bundle.ErrEncoding):
		e.Reason = api.ReasonEncoding
	case errors.Is(err, bundle.ErrUnreadable):
		e.Reason = string(naming.RuleFormat)
	case errors.Is(err, bundle.ErrEmpty):
		e.Reason = string(naming.RuleRequired)
	case errors.Is(err, bundle.ErrMetadata):
		e.Reason = api.ReasonSyntax
	case errors.Is(err, bundle.ErrDuplicate):
		e.Reason = string(naming.RuleConflict)
	}
	return e
}

func removeConfigs(q *request, query api.RemoveConfigsQuery, _ none) (api.Imported, error) {
	namespace := cmp.Or(query.Namespace, naming.DefaultNamespace)
	change, err := q.newChange(api.ImportOptions{DryRun: query.DryRun, Note: query.Note, Plan: query.Plan, Diff: query.Diff, Propose: query.Propose})
	if err = cmp.Or(err, checkScope(namespace, ""), q.refuseEmpty("namespace")); err != nil {
		return api.Imported{}, err
	}
	named, err := q.namedConfigs(namespace, api.ConfigSelection{Configs: query.Configs})
	if err != nil {
		return api.Imported{}, err
	}
	tx, err := q.current()
	if err != nil {
		return api.Imported{}, err
	}
	result, err := change.Remove(q.Context(), tx, namespace,
		slices.SortedFunc(maps.Keys(named), naming.ServiceKey.Compare))
	return result, stopped(result, err, false)
}

func (q *request) allowTimeForImport() {
	if err := http.NewResponseController(q.w).SetWriteDeadline(time.Now().Add(importTimeout)); err != nil {
		q.Backend.Log.Debug("extend the deadline", "err", err)
	}
}

// newChange returns the use case for the caller, and gives the request the time for it.
func (q *request) newChange(o api.ImportOptions) (*transfer.Change, error) {
	q.allowTimeForImport()
	o.Policy = cmp.Or(o.Policy, api.PolicyAbort)
	if !slices.Contains([]string{api.PolicyAbort, api.PolicySkip, api.PolicyOverwrite}, o.Policy) {
		return nil, badValue("policy", "send abort, skip or overwrite", "parameter policy is %q", web.Printable(o.Policy))
	}
	return &transfer.Change{
		Store: q.Backend.Configs, Listeners: q.Backend.Listeners, Options: o, Author: q.author(), AllowWrite: q.Allow,
		MayRead: q.showsConfig, Propose: q.propose,
	}, nil
}

// stopped adds the result to an error of a change, if it has one. The text may reach the audit, so it leaves
// the messages of parsers, which may quote contents, to the result.
func stopped(result api.Imported, err error, prune bool) error {
	if err == nil || len(result.Items) == 0 {
		return err
	}
	var refused []string
	counts, broken, conflicts := make(map[string]int), false, 0
	for _, i := range result.Items {
		counts[i.Action]++
		name := web.Printable(i.Group + "/" + i.DataID)
		switch {
		case i.Action != api.ImportRefused:
		case i.Conflict != nil:
			refused, conflicts = append(refused, name), conflicts+1
		case i.Line > 0:
			refused, broken = append(refused, fmt.Sprintf("%s (line %d, column %d)", name, i.Line, i.Column)), true
		default:
			refused = append(refused, name)
		}
	}
	e := translate(err)
	out := &api.ImportError{Code: e.Code, Text: e.Text, Hint: e.Hint, Result: result}
	if errors.Is(err, transfer.ErrDiffers) || errors.Is(err, transfer.ErrExists) {
		out.Code = api.CodeConflict
	}
	switch {
	case conflicts > 0 && conflicts == len(refused):
		out.Text = someOf(refused) + " changed since the files were exported or applied"
		out.Hint = "export again to take that change, or discard it with forceConflicts=true (--force-conflicts)"
	case len(refused) > 0:
		out.Text, out.Hint = "the check refuses "+someOf(refused), "correct what the result lists"
	}
	if _, full := errors.AsType[*appconfig.FullError](err); full && prune {
		out.Hint = "pruning comes last, so the space that it frees does not count yet: first remove some of the configurations " +
			"that have no file with rollcall appconfig remove (diff --prune lists them), or raise --appconfig-limit"
	}
	if broken {
		out.Hint += "; force=true (--force) accepts syntax errors"
	}
	switch written := counts[api.ImportCreated] + counts[api.ImportChanged] + counts[api.ImportRemoved]; {
	case result.DryRun, written == 0 && counts[api.ImportFailed] == 0:
		out.Text = "nothing was written: " + out.Text
	default:
		out.Text = fmt.Sprintf("stopped with %d written, %d failed and %d pending: %s", written, counts[api.ImportFailed], counts[api.ImportPending], out.Text)
		out.Hint = "it is safe to repeat the request; " + out.Hint
	}
	return out
}
