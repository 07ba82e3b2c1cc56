package adminapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"rollcall/api"
	"rollcall/naming"
)

// restoreRemoved makes a dry run of every item before it writes the first one. It stops at a write that fails.
func restoreRemoved(q *request, _ none, asked api.RemovedConfigs) (out api.RestoredConfigs, err error) {
	if err := q.checkRemoved(asked.Items); err != nil {
		return out, err
	}
	restore := func(c api.RemovedConfig, dryRun bool) (api.ConfigChanged, error) {
		write := api.ConfigWrite{IfNumber: new(int64), DryRun: dryRun}
		return restoreVersion(q, c.ConfigName, api.ConfigRestore{Number: &c.Number, ConfigWrite: write})
	}
	out.Items = make([]api.RestoredConfig, len(asked.Items))
	for n, c := range asked.Items {
		out.Items[n].ConfigName = c.ConfigName
		planned, err := restore(c, true)
		out.ApprovalRequired = out.ApprovalRequired || planned.ApprovalRequired
		if err != nil {
			out.Items[n].Error = translate(err)
		} else if planned.ApprovalRequired && !asked.DryRun {
			out.Items[n].Error = &api.Error{
				Code: api.CodeApprovalRequired, Text: "its restore needs approval", Hint: "propose it on its own",
			}
		}
	}
	if slices.ContainsFunc(out.Items, func(c api.RestoredConfig) bool { return c.Error != nil }) {
		return out, stoppedRestore(out.Items, 0)
	}
	if asked.DryRun {
		return out, nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(q.Context()), stepsTimeout)
	defer cancel()
	q.Request = q.WithContext(ctx)
	for n, c := range asked.Items {
		if _, err := restore(c, false); err != nil {
			out.Items[n].Error = translate(err)
			return out, stoppedRestore(out.Items, n)
		}
	}
	return out, nil
}

// checkRemoved validates the names of the items, and checks the permissions.
func (q *request) checkRemoved(items []api.RemovedConfig) error {
	if len(items) == 0 {
		return missingValue("items", "send at least one", "body.items is empty")
	}
	if len(items) > api.MaxRestoredConfigs {
		return tooMany("items", api.MaxRestoredConfigs, "divide the request",
			"body.items has %d configurations, the limit is %d", len(items), api.MaxRestoredConfigs)
	}
	named := make(map[naming.ServiceKey]bool)
	for _, c := range items {
		k, err := q.allowedConfig(c.ConfigName)
		if err != nil {
			return err
		}
		if named[k] {
			return conflictingValue("items", "name each configuration once", "%s is named twice", k.Name)
		}
		named[k] = true
	}
	return nil
}

// stoppedRestore returns the error for items of which the first few were written, and a later one has an error.
func stoppedRestore(items []api.RestoredConfig, written int) error {
	failed := items[slices.IndexFunc(items, func(c api.RestoredConfig) bool { return c.Error != nil })]
	for n := written; n < len(items); n++ {
		items[n].Error = cmp.Or(items[n].Error, translate(errSkipped))
	}
	e := failed.Error
	text := fmt.Sprintf("%d of %d configurations were restored; %s: %s", written, len(items), failed.DataID, e.Text)
	return &api.RestoreError{Code: e.Code, Text: text, Hint: e.Hint, Reason: e.Reason, Items: items}
}
