package adminapi

import (
	"cmp"
	"context"
	"time"

	"rollcall/api"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/rollout"
	"rollcall/server/internal/frontend/web"
)

// newRollout returns the rollout that a request asks for; nil if it asks for none.
func (q *request) newRollout(o api.RolloutOptions, propose bool) (*rollout.Start, error) {
	minHealthy, err := time.ParseDuration(cmp.Or(o.MinHealthy, api.DefaultRolloutMinHealthy.String()))
	switch {
	case err != nil || minHealthy < 0 || minHealthy > api.MaxRolloutMinHealthy:
		return nil, badValue("minHealthy", "send a duration with a unit, such as 30s or 2m",
			"minHealthy is %q: it must be from 0s to 24h", web.Printable(o.MinHealthy))
	case !o.Rollout && o.MinHealthy != "":
		return nil, conflictingValue("minHealthy", "add rollout, or leave it out", "minHealthy applies only to a rollout")
	case !o.Rollout:
		return nil, nil
	case propose:
		return nil, conflictingValue("rollout", "leave it out, and add it to the approval",
			"a proposal publishes nothing to roll out")
	}
	return q.Backend.Rollouts.NewStart(minHealthy), nil
}

func readRollout(q *request, name api.RolloutName, _ none) (api.Rollout, error) {
	r, err := q.Backend.Rollouts.Read(q.Context(), name.ID)
	if err != nil {
		return r, err
	}
	for _, config := range r.Configs {
		if err := q.Allow(config.ConfigKey()); err != nil {
			return api.Rollout{}, err
		}
	}
	return r, nil
}

// releaseEnd promotes or stops a gray release.
type releaseEnd func(context.Context, naming.ServiceKey, string, appconfig.Write) (appconfig.Result, error)

// withRollout returns an end that applies to the whole rollout, if the gray release belongs to one.
func (q *request) withRollout(promote bool, end releaseEnd) releaseEnd {
	return func(ctx context.Context, k naming.ServiceKey, name string, w appconfig.Write) (appconfig.Result, error) {
		release, err := q.Backend.Configs.Release(ctx, k, name)
		if err != nil {
			return appconfig.Result{}, err
		}
		if release == nil || release.RolloutID() == "" || w.DryRun || w.Propose != nil {
			return end(ctx, k, name, w)
		}
		conditions := w
		conditions.DryRun = true
		result, err := end(ctx, k, name, conditions)
		if err != nil {
			return result, err
		}
		result.NeedsApproval = false // the rollout had it
		result.Version, err = q.Backend.Rollouts.End(ctx, rollout.Ending{
			ID: release.RolloutID(), Key: k, Promote: promote, Author: w, Allow: q.Allow,
		})
		return result, err
	}
}
