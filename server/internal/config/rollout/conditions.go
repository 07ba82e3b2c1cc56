package rollout

import (
	"time"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/message"
)

// noticeTime is how long a withdrawal is reported, unless its configuration gets a new version.
const noticeTime = time.Hour

// report raises the conditions that follow from the records, so every node has them.
func (r *Runner) report() {
	harmful := make(map[problem.Subject]bool)
	for _, h := range r.from.Configs.Harms() {
		if h.Evidence == nil {
			continue
		}
		about := problem.Config(h.Key)
		about.Name = h.Release
		harmful[about] = true
		problem.ReleaseHarmful.Raise(r.log, about, "dataId", h.Key.Name, "evidence", message.Text(h.Evidence))
	}
	problem.ReleaseHarmful.EndIf(r.log, func(about problem.Subject) bool { return !harmful[about] })

	withdrawn := make(map[problem.Subject]bool)
	for _, x := range r.stored.all(r.from.Records) {
		if x.State != api.RolloutWithdrawn || x.Decider != nil || time.Since(x.Ended) > noticeTime {
			continue
		}
		k := x.Configs[0].ConfigKey()
		if now, _ := r.from.Configs.Revision(k); now.ModifiedMs > x.Ended.UnixMilli() {
			continue
		}
		about := problem.Config(k)
		withdrawn[about] = true
		problem.RolloutWithdrawn.Raise(r.log, about, "dataId", k.Name, "evidence", message.Text(x.Text))
	}
	problem.RolloutWithdrawn.EndIf(r.log, func(about problem.Subject) bool { return !withdrawn[about] })
}
