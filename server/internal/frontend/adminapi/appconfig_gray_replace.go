package adminapi

import (
	"rollcall/api"
	"rollcall/server/internal/config/gray"
)

// replaceRelease publishes a gray release, and then stops the one that it replaces. In that order, no client of both
// gets the main content in between. A dry run of the stop comes first, so that its refusal changes nothing.
func replaceRelease(q *request, name api.ConfigName, c api.ConfigReleaseChange) (api.ConfigReleaseChanged, error) {
	if c.Stops == "" {
		return publishRelease(q, name, c)
	}
	var out api.ConfigReleaseChanged
	rule, err := strictRule(c.Rule)
	if err != nil {
		return out, err
	}
	if c.Propose || rule.Name() == gray.Canonical(c.Stops) {
		return out, conflictingValue("stops", "leave it out", "body.stops needs another release, and excludes propose")
	}
	stop := api.ConfigReleaseEnd{
		ConfigReleaseName: api.ConfigReleaseName{ConfigName: name, Release: c.Stops},
		ConfigWrite:       api.ConfigWrite{Note: c.Note, IfNumber: c.Base, DryRun: true},
	}
	if _, err := stopRelease(q, stop, none{}); err != nil {
		return out, err
	}
	if out, err = publishRelease(q, name, c); err != nil || c.DryRun {
		return out, err
	}
	stop.DryRun = false
	if _, err := stopRelease(q, stop, none{}); err != nil {
		cause := translate(err)
		return out, &api.Error{
			Code: cause.Code, Reason: api.ReasonPartial, Field: "stops", Value: c.Stops, Hint: cause.Hint,
			Text: "the release " + out.Release + " was published, but the stop of the previous one has failed: " + cause.Text,
		}
	}
	return out, nil
}
