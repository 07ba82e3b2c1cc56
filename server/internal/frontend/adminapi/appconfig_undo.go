package adminapi

import (
	"errors"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/transfer"
)

func undoRoutes() []route {
	return []route{
		call(endpoint.ListBatches, access.ReadConfig,
			"The 100 newest imports, clones, bulk removals and undos of a namespace", listBatches),
		call(endpoint.UndoBatch, access.WriteConfig, "Undo an import, a clone, a bulk removal or an undo", undoBatch),
	}
}

func listBatches(q *request, query api.BatchesQuery, _ none) (list api.List[api.RecentBatch], err error) {
	f, err := q.configsIn(query.Namespace, "", "")
	if err != nil {
		return list, err
	}
	return transfer.RecentBatches(q.Context(), q.Backend.Configs, f)
}

func undoBatch(q *request, query api.UndoQuery, _ none) (api.Imported, error) {
	change, err := q.newChange(api.ImportOptions{DryRun: query.DryRun, Note: query.Note, Plan: query.Plan, Diff: query.Diff, Propose: query.Propose})
	if err != nil {
		return api.Imported{}, err
	}
	tx, err := q.current()
	if err != nil {
		return api.Imported{}, err
	}
	result, err := change.Undo(q.Context(), tx, query.Batch, query.Partial)
	if _, explained := errors.AsType[*api.ImportError](err); explained {
		return result, err
	}
	return result, stopped(result, err, false)
}
