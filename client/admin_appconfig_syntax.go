package client

import (
	"context"
	"net/http"

	"rollcall/api"
)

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
