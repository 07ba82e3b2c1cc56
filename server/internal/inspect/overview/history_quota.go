package overview

import (
	"fmt"

	"rollcall/api"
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
	const mb = 1 << 20
	return []api.Problem{{
		Code: api.ProblemHistoryQuota, Severity: api.SeverityWarning,
		Text: fmt.Sprintf("configurations use %.1f MB, above the %d MB of --appconfig-limit; %.1f MB are previous versions that are not dropped for space",
			float64(live+protected)/mb, limit/mb, float64(protected)/mb),
		Remedy: "start the nodes with a larger --appconfig-limit, remove configurations, or keep fewer versions with --appconfig-versions",
	}}
}
