package overview

import (
	"fmt"

	"rollcall/api"
	"rollcall/internal/problem/message"
)

// configUsage has the sizes of the configurations in bytes; see appconfig.Store.
type configUsage interface {
	Usage() (live, limit int64)
	ProtectedBytes() int64
}

// historyProblems warns while protected previous versions make the configurations exceed their limit.
func historyProblems(configs configUsage) []api.Problem {
	live, limit := configs.Usage()
	protected := configs.ProtectedBytes()
	if protected == 0 || live+protected <= limit {
		return nil
	}
	text := message.New("limit.history", "usedMB", megabytes(live+protected), "limitMB", limit>>20, "previousMB", megabytes(protected))
	return []api.Problem{message.Problem(api.ProblemHistoryQuota, text, message.New("fix.shrink-history"))}
}

func megabytes(bytes int64) string { return fmt.Sprintf("%.1f", float64(bytes)/(1<<20)) }
