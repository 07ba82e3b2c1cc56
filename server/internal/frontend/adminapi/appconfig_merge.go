package adminapi

import (
	"cmp"
	"errors"

	"rollcall/api"
	"rollcall/internal/config/contents"
	"rollcall/internal/config/syntax"
	"rollcall/server/internal/config/merge"
	"rollcall/server/internal/config/parsing"
)

func mergeContents(q *request, queue *parsing.Queue, r api.MergeRequest) (api.MergeResult, error) {
	result := api.MergeResult{Conflicts: []api.MergeConflict{}}
	if err := cmp.Or(contents.CheckSize(r.Base), contents.CheckSize(r.Mine), contents.CheckSize(r.Theirs)); err != nil {
		return result, err
	}
	var choices []merge.Choice
	for _, choice := range r.Choices {
		choices = append(choices, merge.Choice(choice))
	}
	versions := merge.Versions{Base: r.Base, Mine: r.Mine, Theirs: r.Theirs}
	merged, err := queue.Merge(q.Context(), syntax.FormatOf(r.Type, r.DataID), versions, choices)
	if errors.Is(err, merge.ErrChoices) {
		return result, badValue("choices", "send the request without choices to get the conflicts", "%v", err)
	}
	result.Content = merged.Content
	result.ByLine = merged.IsByLine
	for _, c := range merged.Conflicts {
		result.Conflicts = append(result.Conflicts, api.MergeConflict(c))
	}
	return result, err
}
