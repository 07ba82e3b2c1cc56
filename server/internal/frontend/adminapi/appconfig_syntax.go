package adminapi

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/consistency"
	"rollcall/internal/config/contents"

	"rollcall/api"
	"rollcall/internal/config/syntax"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/parsing"
	"rollcall/server/internal/frontend/web"
)

func syntaxRoutes() []route {
	queue := parsing.NewQueue() // apart from that of publications, so that readers cannot delay writers
	check := func(q *request, _ none, text api.SyntaxText) (api.SyntaxVerdict, error) {
		return checkSyntax(q, queue, text)
	}
	merge := func(q *request, _ none, r api.MergeRequest) (api.MergeResult, error) {
		return mergeContents(q, queue, r)
	}
	return []route{
		call(endpoint.GetSyntaxMode, access.ReadConfig,
			"What happens to a configuration with a syntax error in a namespace", getSyntaxMode),
		call(endpoint.SetSyntaxMode, access.Admin, "Set it to off, warn or refuse", decided(setSyntaxMode)),
		call(endpoint.CheckSyntax, access.ReadConfig, "Find the first syntax error of a text, without storing it", check),
		call(endpoint.MergeContents, access.ReadConfig, "Merge two edits of a text, without storing it", merge, withContent),
	}
}

// getSyntaxMode accepts a namespace that has nothing yet, as the publication of a Nacos client does.
func getSyntaxMode(q *request, at api.SyntaxQuery, _ none) (api.SyntaxSetting, error) {
	id := cmp.Or(at.Namespace, naming.DefaultNamespace)
	if err := cmp.Or(naming.CheckNamespace(id), q.Require(access.ReadConfig, naming.ServiceKey{Namespace: id})); err != nil {
		return api.SyntaxSetting{}, err
	}
	return api.SyntaxSetting{Namespace: id, Mode: string(q.Backend.Configs.SyntaxMode(id))}, nil
}

func setSyntaxMode(q *request, tx *consistency.Tx, at api.SyntaxQuery, c api.SyntaxChange) (api.SyntaxSetting, error) {
	setting, err := getSyntaxMode(q, at, none{})
	if err != nil || setting.Mode == c.Mode {
		return setting, err
	}
	setting.Mode = c.Mode
	return setting, q.Backend.Configs.SetSyntaxMode(q.Context(), tx, setting.Namespace, appconfig.SyntaxMode(c.Mode))
}

func checkSyntax(q *request, queue *parsing.Queue, text api.SyntaxText) (api.SyntaxVerdict, error) {
	verdict := api.SyntaxVerdict{Format: syntax.FormatOf(text.Type, text.DataID)}
	switch {
	case text.Type == "" && text.DataID == "":
		return verdict, missingValue("type", "send type, or a dataId with an extension", "the body names no format")
	case verdict.Format == "" && text.Type != "" && !slices.Contains(contents.Types(), strings.ToLower(text.Type)):
		return verdict, badValue("type", listKnown("types", contents.Types()), "body.type is %q", web.Printable(text.Type))
	}
	if err := contents.CheckSize(text.Content); err != nil {
		return verdict, err
	}
	fault, err := queue.Check(q.Context(), verdict.Format, text.Content)
	if fault != nil {
		verdict.Broken, verdict.Warning = !fault.Warning, fault.Warning
		verdict.Line, verdict.Column, verdict.Message = fault.Line, fault.Column, fault.Message
	}
	return verdict, err
}
