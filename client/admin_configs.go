package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"rollcall/api"
	"rollcall/internal/config/attribute"
	"rollcall/internal/text/hint"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// FindConfigs returns all configurations of a query without their contents, from as many pages as that takes.
func (c *Admin) FindConfigs(ctx context.Context, q api.ConfigsQuery) ([]api.ConfigState, error) {
	all, err := everyPage[api.ConfigState](ctx, c, "configs", func(p api.Page) any {
		q.Page = p
		return q
	})
	return all.Items, err
}

// ReadConfig returns a configuration with its content and attributes, and describes its gray releases. A
// missing one is an [*api.Error] with [api.CodeNotFound].
func (c *Admin) ReadConfig(ctx context.Context, k naming.ServiceKey) (api.Config, error) {
	return callAPI[api.Config](ctx, c, http.MethodGet, "config", api.ConfigNameOf(k), nil)
}

// ReadConfigVersion is [Admin.ReadConfig] for the version with a number. The mark of a removal has no content.
func (c *Admin) ReadConfigVersion(ctx context.Context, k naming.ServiceKey, number int64) (api.Config, error) {
	return callAPI[api.Config](ctx, c, http.MethodGet, "config", api.ConfigQuery{ConfigName: api.ConfigNameOf(k), Number: &number}, nil)
}

// ConfigHistory returns all versions of a configuration without their contents, the newest first: live and
// former ones, those of gray releases, and the marks of removals.
func (c *Admin) ConfigHistory(ctx context.Context, k naming.ServiceKey) ([]api.ConfigState, error) {
	all, err := everyPage[api.ConfigState](ctx, c, "config/history", func(p api.Page) any {
		return api.ConfigHistoryQuery{ConfigName: api.ConfigNameOf(k), Page: p}
	})
	return all.Items, err
}

// ChangeConfig publishes the fields that a change names, and keeps the others. A syntax error is an
// [*api.Error] with a line, and an unmet condition one with [api.CodeConflict].
func (c *Admin) ChangeConfig(ctx context.Context, k naming.ServiceKey, change api.ConfigChange) (api.ConfigChanged, error) {
	err := cmp.Or(checkUTF8("content", change.Content), checkUTF8("note", &change.Note))
	for _, a := range attribute.All() {
		err = cmp.Or(err, checkUTF8(a.Name, *a.Optional(&change)))
	}
	if err != nil {
		return api.ConfigChanged{}, err
	}
	return callBulk[api.ConfigChanged](ctx, c, http.MethodPatch, "config", api.ConfigNameOf(k), change)
}

// checkUTF8 refuses a text that the encoding as JSON would change silently. The text may be nil.
func checkUTF8(name string, text *string) error {
	if text != nil && !utf8.ValidString(*text) {
		return fmt.Errorf("%s is not UTF-8: convert it, for example with iconv", name)
	}
	return nil
}

// RestoreConfigVersion publishes a former version again, with all its fields.
func (c *Admin) RestoreConfigVersion(ctx context.Context, k naming.ServiceKey, r api.ConfigRestore) (api.ConfigChanged, error) {
	if err := checkUTF8("note", &r.Note); err != nil {
		return api.ConfigChanged{}, err
	}
	return callAPI[api.ConfigChanged](ctx, c, http.MethodPost, "config/restore", api.ConfigNameOf(k), r)
}

// DeleteConfig removes a configuration with its gray releases, and fails if there is none.
func (c *Admin) DeleteConfig(ctx context.Context, k naming.ServiceKey, w api.ConfigWrite) (api.ConfigChanged, error) {
	return callAPI[api.ConfigChanged](ctx, c, http.MethodDelete, "config", api.ConfigRemoval{ConfigName: api.ConfigNameOf(k), ConfigWrite: w}, nil)
}

// SearchConfigs yields the contents that have a text, and asks for one page at a time. An error is the last item.
func (c *Admin) SearchConfigs(ctx context.Context, in api.ConfigSearchQuery, search api.ConfigSearch) iter.Seq2[api.ConfigMatch, error] {
	return func(yield func(api.ConfigMatch, error) bool) {
		if err := checkUTF8("text", &search.Text); err != nil {
			yield(api.ConfigMatch{}, err)
			return
		}
		read := func(after string) ([]api.ConfigMatch, string, error) {
			q := in
			q.After = after
			page, err := callBulk[api.ConfigMatches](ctx, c, http.MethodPost, "configs/search", q, search)
			return page.Items, page.Next, err
		}
		for matches, err := range pages(in.After, read) {
			if err != nil {
				yield(api.ConfigMatch{}, err)
				return
			}
			for _, match := range matches {
				if !yield(match, nil) {
					return
				}
			}
		}
	}
}

const configPath = "/nacos/v2/cs/config"

// configQuery returns the query parameters that identify a configuration. The data id is k.Name.
func configQuery(k naming.ServiceKey) url.Values {
	return url.Values{"namespaceId": {k.Namespace}, "group": {k.Group}, "dataId": {k.Name}}
}

// Config returns the content of a configuration.
func (c *Admin) Config(ctx context.Context, k naming.ServiceKey) (string, error) {
	var out struct{ Data string }
	err := c.call(ctx, http.MethodGet, configPath, configQuery(k), &out)
	if isMissing(err) {
		err = missingConfig(k)
	}
	return out.Data, err
}

func missingConfig(k naming.ServiceKey) error {
	return &refusedError{
		status: http.StatusNotFound, code: wire.CodeNotFound,
		text: fmt.Sprintf("there is no configuration %s in group %s of namespace %s: see %s",
			k.Name, k.Group, cmp.Or(k.Namespace, naming.DefaultNamespace), hint.Configs(k.Namespace)),
	}
}

// ConfigDetails is a configuration with all the fields that a publication sets.
type ConfigDetails struct {
	Content     string `json:"content"`
	Type        string `json:"type"`
	Description string `json:"desc"`
	App         string `json:"appName"`
	Tags        string `json:"configTags"`       // separated by commas; a publication without any keeps the stored ones
	DataKey     string `json:"encryptedDataKey"` // of a client that encrypts its contents
	Use         string `json:"use"`
	Effect      string `json:"effect"`
	Schema      string `json:"schema"`
}

// ConfigDetails returns a configuration with all its fields. It has no content if it does not exist.
func (c *Admin) ConfigDetails(ctx context.Context, k naming.ServiceKey) (ConfigDetails, error) {
	var out ConfigDetails
	var text []byte
	q := url.Values{"tenant": {k.Namespace}, "group": {k.Group}, "dataId": {k.Name}, "show": {"all"}}
	if k.Namespace == naming.DefaultNamespace { // Nacos 2 finds nothing under that name
		q.Del("tenant")
	}
	err := c.call(ctx, http.MethodGet, "/nacos/v1/cs/configs", q, &text)
	if err == nil && len(text) > 0 {
		err = json.Unmarshal(text, &out)
	}
	return out, err
}

// SetConfig publishes a configuration without further fields; see [Admin.PublishConfig].
//
// Deprecated: Use [Admin.ChangeConfig], which keeps the attributes that a change does not name.
// Only Nacos and nodes without that route need this call; see [LacksRoute].
func (c *Admin) SetConfig(ctx context.Context, k naming.ServiceKey, content, contentType, description string) error {
	return c.PublishConfig(ctx, k, ConfigDetails{Content: content, Type: contentType, Description: description})
}

// PublishConfig replaces a configuration with all its fields.
//
// Deprecated: Use [Admin.ChangeConfig], which keeps the attributes that a change does not name.
// Only Nacos and nodes without that route need this call; see [LacksRoute].
func (c *Admin) PublishConfig(ctx context.Context, k naming.ServiceKey, d ConfigDetails) error {
	q := publicationQuery(k, d.Content, &d)
	for name := range q {
		if err := checkUTF8(name, new(q.Get(name))); err != nil {
			return err
		}
	}
	return c.call(ctx, http.MethodPost, configPath, q, nil)
}

// publicationQuery returns the parameters of a Nacos publication, with the attributes of the struct that holder points to.
func publicationQuery(k naming.ServiceKey, content string, holder any) url.Values {
	q := configQuery(k)
	q.Set("content", content)
	for _, a := range attribute.All() {
		if value := a.Text(holder); value != nil {
			q.Set(a.Param, *value)
		}
	}
	return q
}

// RestoreConfig publishes a former version again, with all its fields. Version 1 is the first of
// [Admin.ConfigVersions]. Only Rollcall supports it. A node of an earlier release restores the content and the
// type, keeps the other fields, and cannot restore an encrypted content.
//
// Deprecated: Use [Admin.RestoreConfigVersion] with a position.
// Only nodes without that route need this call; see [LacksRoute].
func (c *Admin) RestoreConfig(ctx context.Context, k naming.ServiceKey, version int) error {
	q := configQuery(k)
	q.Set("version", strconv.Itoa(version))
	err := c.call(ctx, http.MethodPost, "/rollcall/v1/appconfig/restore", q, nil)
	if isMissing(err) {
		return missingConfig(k)
	}
	if notServed(err) {
		return c.republishConfig(ctx, k, version)
	}
	return err
}

// republishConfig restores a version by publishing it again. Release 7ef36c7 has no call for a
// restore, and its history returns only content and type.
func (c *Admin) republishConfig(ctx context.Context, k naming.ServiceKey, version int) error {
	all, err := c.ConfigVersions(ctx, k)
	if err != nil {
		return err
	}
	d, err := c.ConfigDetails(ctx, k)
	switch {
	case err != nil:
		return err
	case len(all) == 0 && d.Content == "":
		return missingConfig(k)
	case len(all) == 0:
		return fmt.Errorf("position is %d, but %s has no previous version", version, k.Name)
	case version < 1 || version > len(all):
		return fmt.Errorf("position is %d: it must be a number from 1 to %d, see %s", version, len(all), hint.Config("history", k))
	case d.DataKey != "" || strings.HasPrefix(k.Name, "cipher-"): // the prefix of encrypted configurations
		return fmt.Errorf("%s is encrypted, and %s cannot restore the key of a previous version: upgrade that node, or call one that is upgraded", k.Name, c.base.Host)
	}
	d.Content, d.Type = all[version-1].Content, all[version-1].Type
	return c.PublishConfig(ctx, k, d)
}

// isMissing reports whether a server says that a configuration does not exist. Other answers with status 404
// say nothing about it.
func isMissing(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.code == wire.CodeNotFound
}

// RemoveExistingConfig removes a configuration, and fails if there is none.
//
// Deprecated: Use [Admin.DeleteConfig].
// Only Nacos and nodes without that route need this call; see [LacksRoute].
func (c *Admin) RemoveExistingConfig(ctx context.Context, k naming.ServiceKey) error {
	err := c.call(ctx, http.MethodDelete, "/rollcall/v1/appconfig", configQuery(k), nil)
	if isMissing(err) {
		return missingConfig(k)
	}
	if !hasStatus(err, http.StatusNotFound, http.StatusMethodNotAllowed) {
		return err
	}
	// Nacos and older nodes lack that call.
	if _, err := c.Config(ctx, k); isMissing(err) {
		return err
	}
	return c.RemoveConfig(ctx, k)
}

// RemoveConfig removes a configuration, if there is one.
//
// Deprecated: Use [Admin.DeleteConfig], which reports a missing configuration as [api.CodeNotFound].
// Only Nacos and nodes without that route need this call; see [LacksRoute].
func (c *Admin) RemoveConfig(ctx context.Context, k naming.ServiceKey) error {
	return c.call(ctx, http.MethodDelete, configPath, configQuery(k), nil)
}

// Configs lists the configurations of a namespace without their contents. Only Rollcall supports it.
//
// Deprecated: Use [Admin.FindConfigs].
// Only nodes without that route need this call; see [LacksRoute].
func (c *Admin) Configs(ctx context.Context, namespace string) ([]api.ConfigState, error) {
	var out api.Configs
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/appconfig", url.Values{"namespaceId": {namespace}}, &out)
	return out.Configs, err
}

// ConfigVersions returns the former versions of a configuration, the newest first. Only Rollcall supports it.
//
// Deprecated: Use [Admin.ConfigHistory], which also lists the live versions, and has no contents.
// Only nodes without that route need this call; see [LacksRoute].
func (c *Admin) ConfigVersions(ctx context.Context, k naming.ServiceKey) ([]api.ConfigState, error) {
	var out api.Configs
	err := c.call(ctx, http.MethodGet, "/rollcall/v1/appconfig/versions", configQuery(k), &out)
	return out.Configs, err
}

// ConfigReleases returns the gray releases of a query without their contents, from all pages.
func (c *Admin) ConfigReleases(ctx context.Context, q api.ConfigReleasesQuery) (api.List[api.ConfigRelease], error) {
	return everyPage[api.ConfigRelease](ctx, c, "configs/releases", func(p api.Page) any {
		q.Page = p
		return q
	})
}

// ReadRelease returns a gray release with its content. The name may be empty if there is only one, as in
// [Admin.PromoteRelease] and [Admin.StopRelease].
func (c *Admin) ReadRelease(ctx context.Context, k naming.ServiceKey, name string) (api.ConfigState, error) {
	return callAPI[api.ConfigState](ctx, c, http.MethodGet, "config/release", api.ConfigReleaseName{ConfigName: api.ConfigNameOf(k), Release: name}, nil)
}

// SetRelease publishes a content for the clients that a rule selects.
func (c *Admin) SetRelease(ctx context.Context, k naming.ServiceKey, change api.ConfigReleaseChange) (api.ConfigReleaseChanged, error) {
	err := cmp.Or(checkUTF8("content", &change.Content), checkUTF8("dataKey", change.DataKey), checkUTF8("note", &change.Note), checkUTF8("labels", &change.Rule.Labels))
	if err != nil {
		return api.ConfigReleaseChanged{}, err
	}
	return callBulk[api.ConfigReleaseChanged](ctx, c, http.MethodPut, "config/release", api.ConfigNameOf(k), change)
}

// MatchRelease counts the listeners that a gray release would get, or picks a share of them.
func (c *Admin) MatchRelease(ctx context.Context, q api.ConfigRuleMatchQuery) (api.ConfigRuleMatch, error) {
	return callAPI[api.ConfigRuleMatch](ctx, c, http.MethodGet, "config/release/match", q, nil)
}

// PromoteRelease makes a gray release the main content and ends it, in one step.
func (c *Admin) PromoteRelease(ctx context.Context, k naming.ServiceKey, name string, w api.ConfigWrite) (api.ConfigReleaseChanged, error) {
	return c.endRelease(ctx, http.MethodPost, "config/release/promote", k, name, w)
}

// StopRelease ends a gray release, so that its clients get the main content.
func (c *Admin) StopRelease(ctx context.Context, k naming.ServiceKey, name string, w api.ConfigWrite) (api.ConfigReleaseChanged, error) {
	return c.endRelease(ctx, http.MethodDelete, "config/release", k, name, w)
}

func (c *Admin) endRelease(ctx context.Context, method, path string, k naming.ServiceKey, name string, w api.ConfigWrite) (api.ConfigReleaseChanged, error) {
	q := api.ConfigReleaseEnd{ConfigReleaseName: api.ConfigReleaseName{ConfigName: api.ConfigNameOf(k), Release: name}, ConfigWrite: w}
	return callAPI[api.ConfigReleaseChanged](ctx, c, method, path, q, nil)
}

// ConfigListenersPage returns one page of the listeners of a configuration, with the counts of all.
func (c *Admin) ConfigListenersPage(ctx context.Context, q api.ConfigListenersQuery) (api.ConfigListeners, error) {
	return callAPI[api.ConfigListeners](ctx, c, http.MethodGet, "config/listeners", q, nil)
}

// ConfigListeners returns the listeners of a configuration from all pages. The counts are those of the last one.
func (c *Admin) ConfigListeners(ctx context.Context, q api.ConfigListenersQuery) (api.ConfigListeners, error) {
	all := api.ConfigListeners{List: api.List[api.ConfigListener]{Items: []api.ConfigListener{}}, Complete: true}
	read := func(after string) (api.ConfigListeners, string, error) {
		q.Page = pageAfter(after, 0, 0)
		page, err := c.ConfigListenersPage(ctx, q)
		return page, page.Next, err
	}
	for page, err := range pages("", read) {
		if err != nil {
			return all, err
		}
		appendPage(&all.List, page.List)
		page.Items, page.Missing, page.Complete = all.Items, all.Missing, all.Complete && page.Complete
		all = page
	}
	return all, nil
}

// WaitForListeners waits until every listener has confirmed some configurations, or the timeout of the request
// has passed. Check the field Complete of the result; its field Continue lets another call go on, at any node.
func (c *Admin) WaitForListeners(ctx context.Context, w api.ConfigWait) (api.ConfigProgress, error) {
	timeout, _ := time.ParseDuration(w.Timeout) // the server refuses an invalid one
	ctx, cancel := context.WithTimeout(ctx, min(max(timeout, 0), api.MaxWaitTimeout)+apiTimeout)
	defer cancel()
	return callAPI[api.ConfigProgress](ctx, c, http.MethodPost, "configs/wait", nil, w)
}

// AddressListeners returns what the clients at an address listen to, from all pages.
func (c *Admin) AddressListeners(ctx context.Context, q api.AddressListenersQuery) (api.List[api.ConfigListener], error) {
	return everyPage[api.ConfigListener](ctx, c, "configs/listeners", func(p api.Page) any {
		q.Page = p
		return q
	})
}

// ExportConfigs writes configurations to w as a zip that Nacos can import too. It blocks until the zip is
// complete. After an error the written data is incomplete.
func (c *Admin) ExportConfigs(ctx context.Context, s api.ConfigSelection, w io.Writer) error {
	answer, err := c.stream(ctx, http.MethodGet, "/rollcall/v1/configs/export", queryOf(s), nil, nil)
	if err != nil {
		return c.lacksTransfers(err)
	}
	defer answer.Body.Close()
	if _, err := io.Copy(w, answer.Body); err != nil {
		return fmt.Errorf("the export of %s is incomplete: %w", c.base.Host, err)
	}
	return nil
}

// ImportConfigs publishes the configurations of a zip or a MySQL dump. The node checks all of them before it writes
// one. If it refuses some or stops in the middle, the error comes with a result that lists the written configurations.
// If it refuses [api.ImportOptions.Plan], the result is the present plan.
func (c *Admin) ImportConfigs(ctx context.Context, q api.ImportQuery, zip io.Reader) (api.Imported, error) {
	return c.transfer(ctx, "import", queryOf(q), q.DryRun, zip)
}

// CloneConfigs copies configurations into another namespace. See [Admin.ImportConfigs] for errors.
func (c *Admin) CloneConfigs(ctx context.Context, q api.CloneQuery) (api.Imported, error) {
	return c.transfer(ctx, "clone", queryOf(q), q.DryRun, nil)
}

// ConfigBatches returns the newest imports, clones, bulk removals and undos of a namespace.
func (c *Admin) ConfigBatches(ctx context.Context, namespace string) (api.List[api.RecentBatch], error) {
	return callBulk[api.List[api.RecentBatch]](ctx, c, http.MethodGet, "configs/batches", api.BatchesQuery{Namespace: namespace}, nil)
}

// UndoBatch undoes a batch that [Admin.ConfigBatches] lists. See [Admin.ImportConfigs] for errors.
func (c *Admin) UndoBatch(ctx context.Context, q api.UndoQuery) (api.Imported, error) {
	return c.transfer(ctx, "undo", queryOf(q), q.DryRun, nil)
}

func (c *Admin) transfer(ctx context.Context, route string, q url.Values, dryRun bool, zip io.Reader) (result api.Imported, err error) {
	header := make(http.Header)
	if zip != nil {
		header.Set("Content-Type", "application/zip")
		header.Set("Expect", "100-continue") // a refusal arrives before a large body can break the connection
	}
	answer, err := c.stream(ctx, http.MethodPost, "/rollcall/v1/configs/"+route, q, header, zip)
	if refused, ok := errors.AsType[*refusedError](err); ok {
		var stopped api.ImportError
		_ = json.Unmarshal(refused.body, &stopped) // other refusals have no result
		return stopped.Result, c.lacksTransfers(err)
	}
	if err == nil {
		defer answer.Body.Close()
		if err = json.NewDecoder(answer.Body).Decode(&result); err != nil {
			err = fmt.Errorf("decode the answer of %s: %w", c.base.Host, err)
		}
	}
	if op, ok := errors.AsType[*net.OpError](err); err != nil && !dryRun && (!ok || op.Op != "dial") {
		err = fmt.Errorf("outcome unknown: some configurations may be written. A dry run shows the rest, and it is safe to repeat the %s: %w", route, err)
	}
	return result, err
}

// lacksTransfers explains the answer of a server that cannot export, import or clone.
func (c *Admin) lacksTransfers(err error) error {
	if !LacksRoute(err) {
		return err
	}
	return fmt.Errorf("%s is too old to export, import, clone or undo configurations, or is no node of Rollcall: upgrade it, or call one that is upgraded", c.base.Host)
}

// SyntaxMode returns what happens to a configuration with a syntax error in a namespace.
func (c *Admin) SyntaxMode(ctx context.Context, namespace string) (api.SyntaxSetting, error) {
	return callAPI[api.SyntaxSetting](ctx, c, http.MethodGet, "appconfig/syntax", api.SyntaxQuery{Namespace: namespace}, nil)
}

// SetSyntaxMode sets the mode of a namespace to [api.SyntaxOff], [api.SyntaxWarn] or [api.SyntaxRefuse].
func (c *Admin) SetSyntaxMode(ctx context.Context, namespace, mode string) (api.SyntaxSetting, error) {
	return callAPI[api.SyntaxSetting](ctx, c, http.MethodPut, "appconfig/syntax", api.SyntaxQuery{Namespace: namespace}, api.SyntaxChange{Mode: mode})
}

// CheckSyntax checks a text without storing it. A syntax error is in the verdict, and is no error of the call.
func (c *Admin) CheckSyntax(ctx context.Context, text api.SyntaxText) (api.SyntaxVerdict, error) {
	return callAPI[api.SyntaxVerdict](ctx, c, http.MethodPost, "appconfig/check", nil, text)
}

// ReplaceConfigKey replaces the data key that encrypts configurations. It returns when all of them and
// their versions have the new key, and the former one is dropped. If the call is interrupted after the
// new key was made, the nodes complete the work. Only Rollcall supports it.
func (c *Admin) ReplaceConfigKey(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, api.MaxKeyReplacement)
	defer cancel()
	_, err := callAPI[struct{}](ctx, c, http.MethodPost, "configs/key", nil, nil)
	return err
}
