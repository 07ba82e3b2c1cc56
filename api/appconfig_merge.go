package api

// MergeRequest has a content and two edits of it. Type decides their format, or else the extension of DataID.
type MergeRequest struct {
	DataID string `json:"dataId,omitempty"`
	Type   string `json:"type,omitempty"`
	Base   string `json:"base"`
	Mine   string `json:"mine"`
	Theirs string `json:"theirs"`
	// Choices decide the conflicts that the same request without them has returned: mine, theirs or both for each.
	Choices []string `json:"choices,omitempty"`
}

// MergeResult is a merged content. Without choices, it has my side of each conflict.
type MergeResult struct {
	Content   string          `json:"content"`
	Conflicts []MergeConflict `json:"conflicts"`
	// ByLine is set if the format has keys, but a version is invalid or too large. The result is then not checked by key.
	ByLine bool `json:"byLine,omitempty"`
}

// MergeConflict is a place that both sides have changed. A side without text has removed it, or does not have it.
type MergeConflict struct {
	Key    string `json:"key,omitempty"` // empty in a text without keys, and for its root
	Mine   string `json:"mine"`
	Theirs string `json:"theirs"`
	Both   string `json:"both,omitempty"` // the text with the changes of both sides; empty: there is none
}
