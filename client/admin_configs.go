package client

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"unicode/utf8"

	"rollcall/api"
	"rollcall/naming"
)

// The calls of this file need a node of this release; for the errors of other servers see [LacksRoute].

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
	for name, value := range map[string]*string{
		"content": change.Content, "description": change.Description, "app": change.App, "tags": change.Tags, "dataKey": change.DataKey,
		"use": change.Use, "effect": change.Effect, "schema": change.Schema, "note": &change.Note,
	} {
		if err := checkUTF8(name, value); err != nil {
			return api.ConfigChanged{}, err
		}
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
		q, err := in, checkUTF8("text", &search.Text)
		for err == nil {
			var page api.ConfigMatches
			if page, err = callBulk[api.ConfigMatches](ctx, c, http.MethodPost, "configs/search", q, search); err != nil {
				break
			}
			for _, match := range page.Items {
				if !yield(match, nil) {
					return
				}
			}
			if q.After = page.Next; q.After == "" {
				return
			}
		}
		yield(api.ConfigMatch{}, err)
	}
}
