package api

// MaxRestoredConfigs is the number of items that a [RemovedConfigs] can have.
const MaxRestoredConfigs = 500

// RemovedConfigs is the body of POST /rollcall/v1/configs/restore, which publishes versions of removed configurations
// again. All items are checked before the first write. One that is refused, or that exists again, refuses the request.
// The error is a [RestoreError].
type RemovedConfigs struct {
	Items  []RemovedConfig `json:"items"`
	DryRun bool            `json:"dryRun,omitempty"`
}

// RemovedConfig names the version of a removed configuration.
type RemovedConfig struct {
	ConfigName
	Number int64 `json:"number"`
}

// RestoredConfigs is the answer to [RemovedConfigs].
type RestoredConfigs struct {
	Items            []RestoredConfig `json:"items"`                      // in the order of the request
	ApprovalRequired bool             `json:"approvalRequired,omitempty"` // a dry run has found that for an item
}

// RestoredConfig is the outcome for one configuration.
type RestoredConfig struct {
	ConfigName
	Error *Error `json:"error,omitempty"` // absent: success; the reason skipped: another item has failed
}

// RestoreError is an [Error] with the outcome for each item of a [RemovedConfigs].
type RestoreError struct {
	Code   Code             `json:"code"`
	Text   string           `json:"text"`
	Hint   string           `json:"hint"`
	Reason string           `json:"reason,omitempty"`
	Items  []RestoredConfig `json:"items"`
}

func (e *RestoreError) Error() string { return e.Unwrap().Error() }

// Unwrap returns the [*Error].
func (e *RestoreError) Unwrap() error {
	return &Error{Code: e.Code, Text: e.Text, Hint: e.Hint, Reason: e.Reason}
}
