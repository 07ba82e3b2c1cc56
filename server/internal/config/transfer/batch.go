package transfer

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

const (
	idTime = "20060102-150405" // the start of an ID, in UTC
	// clockSkew is how much earlier than a batch another node may have dated a later change.
	clockSkew = time.Hour

	maxRecent  = 100  // batches in a list
	maxScanned = 2000 // configurations whose histories are read for it
)

// NewBatch returns a batch with a new ID, for [appconfig.Write]. The ID begins with the time, so that an undo has to
// read only the configurations that have changed since.
func NewBatch(kind, source string) api.Batch {
	return api.Batch{ID: time.Now().UTC().Format(idTime) + "-" + strings.ToLower(rand.Text()[:6]), Kind: kind, Source: source}
}

// startOf returns the time in an ID; false if it has none.
func startOf(id string) (time.Time, bool) {
	start, err := time.Parse(idTime, id[:min(len(id), len(idTime))])
	return start, err == nil
}

// RecentBatches returns the newest batches of the configurations that a filter selects by namespace and key.
func RecentBatches(ctx context.Context, store *appconfig.Store, f appconfig.Filter) (list api.List[api.RecentBatch], _ error) {
	keys, err := store.ModifiedSince(ctx, f, time.Time{})
	if err != nil {
		return list, err
	}
	all := []api.RecentBatch{}
	seen := make(map[string]bool)
	for _, k := range keys[:min(len(keys), maxScanned)] {
		history, err := historyOf(ctx, store, k)
		if err != nil {
			return list, err
		}
		for _, v := range history {
			if id := v.Batch.ID; id != "" && !seen[id] {
				seen[id] = true
				all = append(all, api.RecentBatch{Batch: v.Batch, Time: time.UnixMilli(v.ModifiedMs).UTC(), User: v.User, From: v.From, Note: v.Note})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b api.RecentBatch) int { return b.Time.Compare(a.Time) })
	list.Items, list.Total = all[:min(len(all), maxRecent)], len(all)
	return list, nil
}

func historyOf(ctx context.Context, store *appconfig.Store, k naming.ServiceKey) ([]*appconfig.Version, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return store.History(k)
}
