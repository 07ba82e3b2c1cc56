package adminapi

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/internal/config/approval"
	"rollcall/internal/config/attribute"
	"rollcall/internal/config/bundle"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/transfer"
)

// configWrite returns a write of the caller with its options.
func (q *request) configWrite(asked api.ConfigWrite) appconfig.Write {
	w := q.author()
	w.Note, w.IfNumber, w.DryRun = asked.Note, asked.IfNumber, asked.DryRun
	w.Discard = max(asked.Discard, 0) // a confirmation must name its version
	if asked.Propose {
		w.Propose = new(appconfig.Collector)
	}
	return w
}

func publishConfig(q *request, name api.ConfigName, c api.ConfigChange) (out api.ConfigChanged, err error) {
	k, err := q.allowedConfig(name)
	switch {
	case err != nil:
	case c.Content == nil && c.Secret == nil && attribute.Given(&c) == attribute.Values{}:
		err = missingValue("body", "send content, or an attribute such as description", "the body changes nothing")
	case c.Type != nil && c.Content == nil: // a syntax error may quote the stored content
		err = q.Require(access.ReadConfig, k)
	}
	if err == nil && c.Type != nil {
		err = checkConfigType("body.type", *c.Type)
	}
	marks := *cmp.Or(c.Secret, new(false)) || attribute.MarksSecret(*cmp.Or(c.Tags, new("")))
	if err == nil && marks {
		err = q.requireSecrecy()
	}
	if err != nil {
		return out, err
	}
	steps, err := q.newRollout(c.RolloutOptions, c.Propose)
	if err != nil {
		return out, err
	}
	w := q.configWrite(c.ConfigWrite)
	w.Rollout = steps.ForWrite()
	w.Unmark = c.Secret != nil && !*c.Secret
	switch {
	case c.Force:
		w.Syntax = appconfig.SyntaxWarn
	case !c.NamespaceMode:
		w.Syntax = appconfig.SyntaxRefuse
	}
	result, err := q.Backend.Configs.Edit(q.Context(), k, w, func(present *appconfig.Config) error { return editConfig(k, present, c) })
	if out, err = q.configAfter(k, w, result, err); err == nil && c.Content != nil {
		out.MD5 = result.Version.MD5()
	}
	out.Rollout = steps.ID()
	return out, err
}

// requireSecrecy refuses a mark that a node would ignore in its exports and searches.
func (q *request) requireSecrecy() error {
	for _, node := range q.Backend.Operator.Nodes() {
		if strings.HasPrefix(node.Version, "0.7.") {
			return &api.Error{
				Code: api.CodeConflict, Reason: api.ReasonNodeOutdated, Field: "secret", Value: node.Name,
				Hint: "upgrade all nodes first",
				Text: "nothing was written: node " + node.Name + " runs an older release, which would export the content",
			}
		}
	}
	return nil
}

// editConfig sets the fields that a change names.
func editConfig(k naming.ServiceKey, present *appconfig.Config, c api.ConfigChange) error {
	switch {
	case c.Content == nil && present.Content == "":
		return appconfig.ErrMissing
	case c.Content != nil && *c.Content != present.Content && present.DataKey != "" && c.DataKey == nil:
		return &api.Error{
			Code: api.CodeConflict, Text: k.Name + " is encrypted, and clients need the key of the new content",
			Hint: "name it with --data-key, or publish plain text with --data-key '' (in the API: dataKey)",
		}
	case c.Type != nil && *c.Type != "":
		present.Type = *c.Type
	case present.Type == "", c.Type != nil && present.Type == "text": // also the default of Nacos's calls
		present.Type = bundle.TypeOf(k.Name)
	}
	given := attribute.Given(&c)
	given.Type = nil // decided above
	given.Apply(present)
	if c.Secret != nil {
		present.Tags = attribute.WithSecret(present.Tags, *c.Secret)
	}
	present.Content = *cmp.Or(c.Content, &present.Content)
	return nil
}

func restoreVersion(q *request, name api.ConfigName, asked api.ConfigRestore) (out api.ConfigChanged, err error) {
	k, err := q.allowedConfig(name)
	var result appconfig.Result
	w := q.configWrite(asked.ConfigWrite)
	switch {
	case err != nil:
		return out, err
	case (asked.Number == nil) == (asked.Position == nil):
		return out, conflictingValue("number", endpoint.ListVersions.String()+" shows both",
			"the body must have either number or position")
	case asked.Number != nil:
		result, err = q.Backend.Configs.RestoreNumber(q.Context(), k, *asked.Number, w)
	default:
		result, err = q.Backend.Configs.Restore(q.Context(), k, *asked.Position, w)
	}
	if errors.Is(err, appconfig.ErrMissing) {
		return out, nothingToRestore(k, err)
	}
	return q.configAfter(k, w, result, err)
}

// nothingToRestore explains [appconfig.ErrMissing]. The store may have dropped even the mark of a removal.
func nothingToRestore(k naming.ServiceKey, err error) *api.Error {
	e := noSuchConfig(k)
	if !errors.Is(err, appconfig.ErrHistoryDropped) {
		e.Text += "; if it was removed, its previous versions are no longer kept"
		return e
	}
	e.Text = fmt.Sprintf("%s in group %s of namespace %s was removed, and its previous versions are no longer kept", k.Name, k.Group, k.Namespace)
	e.Hint = "publish it again from a file; --appconfig-limit, --appconfig-versions and --appconfig-version-age bound the history"
	return e
}

func removeConfig(q *request, asked api.ConfigRemoval, _ none) (api.ConfigChanged, error) {
	k, err := q.allowedConfig(asked.ConfigName)
	if err != nil {
		return api.ConfigChanged{}, err
	}
	w := q.configWrite(asked.ConfigWrite)
	if w.IfNumber != nil {
		w.Base = &appconfig.Base{Number: w.IfNumber, Own: true}
	}
	result, err := q.Backend.Configs.RemoveExisting(q.Context(), k, w)
	return q.configAfter(k, w, result, err)
}

// configAfter returns the answer to a write, or its error in the terms of this API.
func (q *request) configAfter(k naming.ServiceKey, w appconfig.Write, result appconfig.Result, err error) (api.ConfigChanged, error) {
	out := api.ConfigChanged{
		ConfigName: api.ConfigNameOf(k), Changed: result.Changed, DryRun: w.DryRun || w.Propose != nil, ApprovalRequired: result.NeedsApproval,
	}
	if err == nil && w.Propose != nil {
		out.Proposal, err = q.propose(w)
	}
	_, broken := errors.AsType[*appconfig.SyntaxError](err) // writeError needs these as they are
	_, unapproved := errors.AsType[*approval.RequiredError](err)
	conflict, discards := errors.AsType[*appconfig.ConflictError](err)
	switch refusal, refused := errors.AsType[*naming.InvalidError](err); {
	case discards && q.showsConfig(k):
		e := translate(conflict)
		e.Text = fmt.Sprintf("%s has a change that this would discard: %s", k.Name, appconfig.Authors(conflict.Unseen))
		e.Conflict = transfer.Conflict(q.Context(), q.Backend.Configs, k, conflict.Unseen)
		return out, e
	case errors.Is(err, appconfig.ErrChanged) && w.IfNumber != nil:
		return out, q.configConflict(k, w)
	case errors.Is(err, appconfig.ErrMissing) && !errors.Is(err, appconfig.ErrNoRelease):
		return out, noSuchConfig(k)
	case refused && !broken && !unapproved:
		return out, withFieldName(refusal)
	case err != nil:
		return out, err
	}
	if v := result.Version; v != nil {
		if result.Changed {
			out.Origin = v.Origin
		}
		out.Number = v.Number
		if q.showsConfig(k) {
			out.MD5 = v.MD5()
			out.Discarded = transfer.Conflict(q.Context(), q.Backend.Configs, k, result.Discarded)
		}
	}
	if result.NeedsApproval {
		out.Seen = result.Compared
	}
	out.Gray = transfer.GrayReleases(result, result.Version != nil && result.Version.Action == appconfig.Removed, q.showsConfig(k))
	if w.DryRun && !q.showsConfig(k) { // it would test a guess of the content
		out.Changed, out.Number, out.Origin = true, 0, 0
	}
	if fault := result.Warning; fault != nil {
		out.Warning = &api.ConfigWarning{Text: "content is not valid " + fault.Error(), Line: fault.Line, Column: fault.Column}
	}
	return out, nil
}

// showsConfig reports whether the answer to a write may show the data of a configuration.
func (q *request) showsConfig(k naming.ServiceKey) bool {
	return q.Backend.Accounts.ListsConfig(q.Caller(), k)
}

// configConflict returns the error for an unmet condition. A reader also gets the author and the time of the last change.
func (q *request) configConflict(k naming.ServiceKey, w appconfig.Write) error {
	history, err := q.Backend.Configs.History(k)
	if err != nil {
		return err
	}
	expected, found := fmt.Sprint("at version ", *w.IfNumber), "it does not exist"
	if *w.IfNumber == 0 {
		expected = "to be new"
	}
	for _, v := range history {
		if v.Rule.Name() == w.Rule.Name() {
			found = fmt.Sprintf("it has version %d, %s", v.Number, v.Action)
			if q.showsConfig(k) {
				by, at := strings.TrimSpace(v.User+" "+v.From), time.UnixMilli(v.ModifiedMs).UTC().Format(time.RFC3339)
				found = fmt.Sprintf("%s by %s at %s", found, by, at)
			}
			break
		}
	}
	return &api.Error{
		Code: api.CodeConflict, Text: fmt.Sprintf("%s was expected %s, but %s", k.Name, expected, found),
		Hint: "read it again, and repeat the change on that version",
	}
}

func configKeyRoutes() []route {
	return []route{
		call(endpoint.ReplaceConfigKey, access.Admin,
			"Replace the data key, and encrypt all configurations and their versions with the new one", replaceConfigKey),
	}
}

func replaceConfigKey(q *request, _, _ none) (none, error) {
	_ = http.NewResponseController(q.w).SetWriteDeadline(time.Now().Add(api.MaxKeyReplacement))
	return none{}, q.Backend.Configs.ReplaceKey(q.Context())
}
