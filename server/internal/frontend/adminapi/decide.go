package adminapi

import (
	"context"

	"rollcall/consistency"
)

// decide runs a handler's checks and writes as one decision; see [consistency.Router.Decide].
func (q *request) decide(scope consistency.Scope, change func() error) error {
	return q.Backend.Registry.Decide(q.Context(), scope, q.within(change))
}

// decideMany is decide for a change of many things.
func (q *request) decideMany(change func() error) error {
	return q.Backend.Registry.DecideMany(q.Context(), q.within(change))
}

// within returns a function during which the request has the context of a decision.
func (q *request) within(change func() error) func(context.Context) error {
	return func(ctx context.Context) error {
		outer := q.Request
		defer func() { q.Request = outer }()
		q.Request = outer.WithContext(ctx)
		return change()
	}
}

// decided returns a handler that runs as one decision about all data.
func decided[Query, Body, Result any](
	handle func(*request, Query, Body) (Result, error),
) func(*request, Query, Body) (Result, error) {
	return func(q *request, query Query, body Body) (result Result, err error) {
		err = q.decide(consistency.Everything, func() (err error) {
			result, err = handle(q, query, body)
			return err
		})
		return result, err
	}
}
