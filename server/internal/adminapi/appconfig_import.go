package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"time"

	"rollcall/api"
	"rollcall/internal/bundle"
	"rollcall/internal/panics"
	"rollcall/naming"
	"rollcall/server/access"
	"rollcall/server/appconfig"
	"rollcall/server/internal/transfer"
	"rollcall/server/internal/web"
)

const (
	importTimeout = time.Hour // for the answer
	maxRemoving   = 64        // removals at a time, which share log entries
)

func importConfigs(q *request, query api.ImportQuery, uploads *transfer.Uploads) (api.Imported, error) {
	t, err := q.newImport(cmp.Or(query.Namespace, naming.DefaultNamespace), query.ImportOptions)
	if err = cmp.Or(err, checkScope(t.result.Namespace, query.Group)); err != nil {
		return api.Imported{}, err
	}
	upload := uploads.Begin()
	defer upload.Close()
	b, err := q.readZip(upload, query.Group)
	if err != nil {
		return api.Imported{}, err
	}
	t.result.Warnings = b.Warnings
	if err := t.checkLoneFolder(b, query.Prune); err != nil {
		return api.Imported{}, err
	}
	for _, u := range b.Unrecognized {
		if query.Prune && !u.Missing {
			return api.Imported{}, invalid("remove it from the zip, or leave out prune", "prune could remove a configuration whose file was not recognized, such as %s: %s", web.Printable(u.Path), u.Reason)
		}
		t.result.Unrecognized = append(t.result.Unrecognized, api.UnrecognizedFile{Path: u.Path, Reason: u.Reason})
	}
	t.items = transfer.StrictItems(t.result.Namespace, b.Files)
	if query.Prune {
		if err := t.findSurplus(query.Group, query.MaxRemoved); err != nil {
			return api.Imported{}, err
		}
	}
	return t.run()
}

// readZip reads the body. A group that is not empty selects its files.
func (q *request) readZip(upload *transfer.Upload, group string) (*bundle.Bundle, error) {
	if q.ContentLength > transfer.MaxUpload {
		return nil, &api.Error{Code: api.CodeLimit, Text: transfer.ErrTooLarge.Error(), Hint: "rollcall appconfig apply --group sends one group"}
	}
	var b *bundle.Bundle
	err := upload.Receive(q.Context(), web.LongBody(q.w, q.Request, time.Now().Add(uploadTimeout)))
	if err == nil {
		b, err = upload.Open(q.Context(), bundle.Options{DefaultGroup: cmp.Or(group, naming.DefaultGroup)})
	}
	if err == nil && group != "" {
		_, err = b.KeepGroup(group)
	}
	if err == nil || errors.Is(err, transfer.ErrBusy) {
		return b, err
	}
	code := api.CodeInvalid
	if errors.Is(err, bundle.ErrLimit) {
		code = api.CodeLimit
	}
	return nil, &api.Error{Code: code, Text: "the body is refused: " + err.Error(), Hint: "send a zip with the files GROUP/DATAID, for example with curl --data-binary @FILE.zip"}
}

func cloneConfigs(q *request, query api.CloneQuery, _ none) (api.Imported, error) {
	t, err := q.newImport(query.To, query.ImportOptions)
	if err = cmp.Or(err, checkScope(query.To, "")); err != nil {
		return api.Imported{}, err
	}
	if query.To == cmp.Or(query.Namespace, naming.DefaultNamespace) {
		return api.Imported{}, invalid("name another namespace", "parameter to is %q, which is the namespace of the originals", query.To)
	}
	keys, err := q.selectConfigs(query.ConfigSelection)
	if err != nil {
		return api.Imported{}, err
	}
	copies := make([]transfer.Copy, len(keys))
	for n, k := range keys {
		copies[n] = transfer.Copy{From: k, To: naming.ServiceKey{Namespace: query.To, Group: k.Group, Name: k.Name}}
	}
	if t.items, err = transfer.Clones(q.Context(), q.Backend.Configs, copies); err != nil {
		return api.Imported{}, err
	}
	return t.run()
}

func withoutAuthor(c appconfig.Config) appconfig.Config {
	c.CreatedMs, c.ModifiedMs, c.User, c.From = 0, 0, "", ""
	return c
}

// importRun is an import or a clone.
type importRun struct {
	*request
	options api.ImportOptions
	items   []appconfig.Item
	surplus []naming.ServiceKey // to be removed
	result  api.Imported
}

// newImport returns a run also with an error, and gives the request the time for it.
func (q *request) newImport(namespace string, o api.ImportOptions) (*importRun, error) {
	if err := http.NewResponseController(q.w).SetWriteDeadline(time.Now().Add(importTimeout)); err != nil {
		q.Backend.Log.Debug("extend the deadline", "err", err)
	}
	t := &importRun{request: q, options: o, result: api.Imported{Namespace: namespace, DryRun: o.DryRun, Items: []api.ImportedConfig{}}}
	switch t.options.Policy = cmp.Or(o.Policy, api.PolicyAbort); t.options.Policy {
	case api.PolicyAbort, api.PolicySkip, api.PolicyOverwrite:
		return t, nil
	}
	return t, invalid("send abort, skip or overwrite", "parameter policy is %q", web.Printable(o.Policy))
}

// checkLoneFolder warns if the only folder of a zip would become a new group, and refuses to prune then.
func (t *importRun) checkLoneFolder(b *bundle.Bundle, prune bool) error {
	if b.LoneFolder == "" {
		return nil
	}
	present, err := t.Backend.Configs.Keys(t.Context(), appconfig.Filter{Namespace: t.result.Namespace, Key: func(k naming.ServiceKey) bool {
		return k.Group == b.LoneFolder && t.Backend.Accounts.ListsConfig(t.Caller(), k)
	}})
	const hint = "name the group of its files with the parameter group"
	switch {
	case err != nil || len(present) > 0:
		return err
	case prune:
		return invalid(hint, "nothing was written, because prune would remove all other groups: %s", b.Doubt())
	}
	t.result.Warnings = append(t.result.Warnings, b.Doubt()+"; "+hint)
	return nil
}

// findSurplus finds the configurations of the namespace, or of a group, that have no item.
func (t *importRun) findSurplus(group string, most *int) (err error) {
	scope := naming.ServiceKey{Namespace: t.result.Namespace, Group: cmp.Or(group, "*"), Name: "*"}
	if err := t.Allow(scope); err != nil {
		return withHint(err, "prune needs the right to write all configurations of the namespace, or of the group that you name")
	}
	if err := t.Require(access.ReadConfig, scope); err != nil { // the result names them
		return err
	}
	if err := t.Backend.Registry.AwaitConsistent(t.Context()); err != nil {
		return err
	}
	kept := make(map[naming.ServiceKey]bool, len(t.items))
	for _, item := range t.items {
		kept[item.Key] = true
	}
	t.surplus, err = t.Backend.Configs.Keys(t.Context(), appconfig.Filter{Namespace: scope.Namespace, Key: func(k naming.ServiceKey) bool {
		return !kept[k] && naming.Matches(scope.Group, k.Group)
	}})
	if err == nil && most != nil && len(t.surplus) > *most {
		text := fmt.Sprintf("nothing was written: prune would remove %d configurations, and only %d are allowed", len(t.surplus), *most)
		return &api.Error{Code: api.CodeConflict, Text: text, Hint: "look at a dry run, and try again"}
	}
	return err
}

// run checks the rights and all items, writes them, and then removes the surplus.
func (t *importRun) run() (api.Imported, error) {
	differs := &naming.InvalidError{Fault: naming.FaultValue, Field: "policy", Text: "it exists and is different. Choose the policy overwrite or skip"}
	for n, item := range t.items {
		if err := t.Allow(item.Key); err != nil {
			return api.Imported{}, err
		}
		if t.options.Policy == api.PolicyAbort {
			t.items[n].Edit = refuseChange(item.Edit, differs)
		}
	}
	w, policy := t.author(), appconfig.Overwrite
	w.Note, w.DryRun, w.Syntax = t.options.Note, t.options.DryRun, appconfig.SyntaxRefuse
	if t.options.Force {
		w.Syntax = appconfig.SyntaxWarn
	}
	if t.options.Policy == api.PolicySkip {
		policy = appconfig.Skip
	}
	outcomes, err := t.Backend.Configs.Import(t.Context(), t.items, policy, w)
	for n, o := range outcomes {
		item := importedConfig(t.items[n].Key, o)
		if o.Version != nil && !w.DryRun && o.Effect != appconfig.EffectSkipped {
			item.Number = o.Version.Number
		}
		t.result.Items = append(t.result.Items, item)
	}
	for _, k := range t.surplus {
		t.result.Items = append(t.result.Items, api.ImportedConfig{Group: k.Group, DataID: k.Name, Action: api.ImportPending})
	}
	if err == nil {
		err = t.prune(w, t.result.Items[len(outcomes):])
	}
	if err == nil {
		return t.result, nil
	}
	stopped := t.stopped(err)
	if errors.Is(err, differs) {
		stopped.Code = api.CodeConflict
	}
	return api.Imported{}, stopped
}

// refuseChange returns an edit that fails with refusal if it would change an existing configuration.
func refuseChange(edit func(*appconfig.Config) error, refusal error) func(*appconfig.Config) error {
	return func(c *appconfig.Config) error {
		before := withoutAuthor(*c)
		if err := edit(c); err != nil || before.Content == "" || before == withoutAuthor(*c) {
			return err
		}
		return refusal
	}
}

// prune removes the surplus until the first failure, and notes the outcomes.
func (t *importRun) prune(w appconfig.Write, outcomes []api.ImportedConfig) error {
	group, running := panics.NewGroup(t.Context(), maxRemoving)
	for n := 0; n < len(t.surplus) && running.Err() == nil; n++ {
		group.Go(func() error {
			err := t.Backend.Configs.Remove(t.Context(), t.surplus[n], w)
			if outcomes[n].Action = api.ImportRemoved; err != nil {
				outcomes[n].Action, outcomes[n].Problem = api.ImportFailed, err.Error()
			}
			return err
		})
	}
	return cmp.Or(group.Wait(), t.Context().Err())
}

func importedConfig(k naming.ServiceKey, o appconfig.Outcome) api.ImportedConfig {
	out := api.ImportedConfig{Group: k.Group, DataID: k.Name, Action: string(o.Effect)}
	if o.Effect == appconfig.EffectUnwritten {
		out.Action = api.ImportPending
	}
	if _, refused := errors.AsType[*naming.InvalidError](o.Err); refused {
		out.Action = api.ImportRefused
	}
	fault := o.Warning
	if broken, ok := errors.AsType[*appconfig.SyntaxError](o.Err); ok {
		fault = broken.Fault
	}
	switch {
	case fault != nil:
		out.Problem, out.Line, out.Column = "not valid "+fault.Error(), fault.Line, fault.Column
	case o.Err != nil:
		out.Problem = o.Err.Error()
	}
	return out
}

// stopped returns the answer after an error. Its text may reach the audit, so it leaves the messages of
// parsers, which may quote contents, to the result.
func (t *importRun) stopped(err error) *api.ImportError {
	var refused []string
	counts, broken := make(map[string]int), false
	for _, i := range t.result.Items {
		counts[i.Action]++
		name := web.Printable(i.Group + "/" + i.DataID)
		switch {
		case i.Action != api.ImportRefused:
		case i.Line > 0:
			refused, broken = append(refused, fmt.Sprintf("%s (line %d, column %d)", name, i.Line, i.Column)), true
		default:
			refused = append(refused, name)
		}
	}
	e := translate(err)
	out := &api.ImportError{Code: e.Code, Text: e.Text, Hint: e.Hint, Result: t.result}
	if len(refused) > 0 {
		out.Text, out.Hint = "the check refuses "+someOf(refused), "correct what the result names"
	}
	if _, full := errors.AsType[*appconfig.FullError](err); full && len(t.surplus) > 0 {
		out.Hint = "pruning comes last, so the room that it frees does not count yet: first remove some of the configurations " +
			"that have no file with rollcall appconfig remove (diff --prune lists them), or raise --appconfig-limit"
	}
	if broken {
		out.Hint += "; force=true (--force) accepts syntax errors"
	}
	switch written := counts[api.ImportCreated] + counts[api.ImportChanged] + counts[api.ImportRemoved]; {
	case t.options.DryRun, written == 0 && counts[api.ImportFailed] == 0:
		out.Text = "nothing was written: " + out.Text
	default:
		out.Text = fmt.Sprintf("stopped with %d written, %d failed and %d pending: %s", written, counts[api.ImportFailed], counts[api.ImportPending], out.Text)
		out.Hint = "it is safe to repeat the request; " + out.Hint
	}
	return out
}
