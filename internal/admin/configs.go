package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"unicode/utf8"

	"rollcall/api"
	"rollcall/internal/config/attribute"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/hint"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// FindConfigs returns all configurations of a query without their contents, from as many pages as that takes.
func (c *Client) FindConfigs(ctx context.Context, q api.ConfigsQuery) ([]api.ConfigState, error) {
	all, err := c.All(ctx, endpoint.ListConfigs, q)
	return all.Items, err
}

// ReadConfig returns a configuration with its content and attributes, and describes its gray releases. A
// missing one is an [*api.Error] with [api.CodeNotFound].
func (c *Client) ReadConfig(ctx context.Context, k naming.ServiceKey) (api.Config, error) {
	return c.Call(ctx, endpoint.GetConfig, api.ConfigQuery{ConfigName: api.ConfigNameOf(k)}, nil)
}

// ReadContents returns the main contents of some configurations GROUP/DATAID. It may leave out any of them; see
// [api.ConfigContentsQuery].
func (c *Client) ReadContents(ctx context.Context, namespace string, names []string) ([]api.ConfigState, error) {
	q := api.ConfigContentsQuery{Namespace: namespace, Configs: strings.Join(names, ",")}
	list, err := c.Call(ctx, endpoint.GetContents, q, nil)
	return list.Items, err
}

// ReadConfigVersion is [Client.ReadConfig] for the version with a number. The mark of a removal has no content.
func (c *Client) ReadConfigVersion(ctx context.Context, k naming.ServiceKey, number int64) (api.Config, error) {
	return c.Call(ctx, endpoint.GetConfig, api.ConfigQuery{ConfigName: api.ConfigNameOf(k), Number: &number}, nil)
}

// ConfigHistory returns all versions of a configuration without their contents, the newest first: live and
// former ones, those of gray releases, and the marks of removals.
func (c *Client) ConfigHistory(ctx context.Context, k naming.ServiceKey) ([]api.ConfigState, error) {
	all, err := c.All(ctx, endpoint.ListVersions, api.ConfigHistoryQuery{ConfigName: api.ConfigNameOf(k)})
	return all.Items, err
}

// ChangeConfig publishes the fields that a change names, and keeps the others. A syntax error is an
// [*api.Error] with a line, and an unmet condition one with [api.CodeConflict].
func (c *Client) ChangeConfig(ctx context.Context, k naming.ServiceKey, change api.ConfigChange) (api.ConfigChanged, error) {
	err := cmp.Or(checkUTF8("content", change.Content), checkUTF8("note", &change.Note))
	for _, a := range attribute.All() {
		err = cmp.Or(err, checkUTF8(a.Name, *a.Optional(&change)))
	}
	if err != nil {
		return api.ConfigChanged{}, err
	}
	return c.Call(ctx, endpoint.ChangeConfig, api.ConfigNameOf(k), change)
}

// checkUTF8 refuses a text that the encoding as JSON would change silently. The text may be nil.
func checkUTF8(name string, text *string) error {
	if text != nil && !utf8.ValidString(*text) {
		return fmt.Errorf("%s is not UTF-8: convert it, for example with iconv", name)
	}
	return nil
}

// RestoreConfigVersion republishes an earlier version, with all its fields.
func (c *Client) RestoreConfigVersion(ctx context.Context, k naming.ServiceKey, r api.ConfigRestore) (api.ConfigChanged, error) {
	if err := checkUTF8("note", &r.Note); err != nil {
		return api.ConfigChanged{}, err
	}
	return c.Call(ctx, endpoint.RestoreVersion, api.ConfigNameOf(k), r)
}

// SearchConfigs yields the contents that have a text, and asks for one page at a time. An error is the last item.
func (c *Client) SearchConfigs(ctx context.Context, in api.ConfigSearchQuery, search api.ConfigSearch) iter.Seq2[api.ConfigMatch, error] {
	return func(yield func(api.ConfigMatch, error) bool) {
		if err := checkUTF8("text", &search.Text); err != nil {
			yield(api.ConfigMatch{}, err)
			return
		}
		read := func(after string) ([]api.ConfigMatch, string, error) {
			q := in
			q.After = after
			page, err := c.Call(ctx, endpoint.SearchConfigs, q, search)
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
func (c *Client) Config(ctx context.Context, k naming.ServiceKey) (string, error) {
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
			k.Name, k.Group, cmp.Or(k.Namespace, naming.DefaultNamespace), hint.FindConfig(k)),
	}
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

// isMissing reports whether a server says that a configuration does not exist. Other answers with status 404
// say nothing about it.
func isMissing(err error) bool {
	refused, ok := errors.AsType[*refusedError](err)
	return ok && refused.code == wire.CodeNotFound
}
