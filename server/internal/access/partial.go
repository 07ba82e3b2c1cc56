package access

import (
	"fmt"
	"strings"
)

// PartialError reports a change of several records that has failed after some of its writes. Their order ensures that
// no caller has gained access.
type PartialError struct {
	Done  string   // what has happened to Names
	Names []string // at least one
	Err   error
}

func (e *PartialError) Error() string {
	return fmt.Sprintf("the change is incomplete (%s: %s): %v", e.Done, strings.Join(e.Names, ", "), e.Err)
}

func (e *PartialError) Unwrap() error { return e.Err }

// partly returns err, as a [*PartialError] if there are names.
func partly(done string, names []string, err error) error {
	if err == nil || len(names) == 0 {
		return err
	}
	return &PartialError{Done: done, Names: names, Err: err}
}
