package adminapi

import "rollcall/consistency"

// decide runs a handler's checks and writes as one decision; see [consistency.Router.Decide].
func (q *request) decide(scope consistency.Scope, change func(*consistency.Tx) error) error {
	return q.Backend.Router.Decide(q.Context(), scope, change)
}

// current begins a change of many things; see [consistency.Router.Current].
func (q *request) current() (*consistency.Tx, error) { return q.Backend.Router.Current(q.Context()) }

// decided returns a handler that runs as one decision about all data.
func decided[Query, Body, Result any](
	handle func(*request, *consistency.Tx, Query, Body) (Result, error),
) func(*request, Query, Body) (Result, error) {
	return func(q *request, query Query, body Body) (result Result, err error) {
		err = q.decide(consistency.Everything, func(tx *consistency.Tx) (err error) {
			result, err = handle(q, tx, query, body)
			return err
		})
		return result, err
	}
}
