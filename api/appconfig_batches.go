package api

import "time"

// The kinds of a [Batch].
const (
	BatchImport  = "import" // of files, as by rollcall appconfig apply
	BatchClone   = "clone"
	BatchRemoval = "removal"
	BatchUndo    = "undo"
)

// SourceManual is the [Batch.Source] of an import in the console or through the Nacos API. Other imports are applies.
const SourceManual = "manual"

// SourceFiles is the [Batch.Source] of an apply whose files name no source.
const SourceFiles = "files"

// Batch is a change of several configurations at once. Each version that it writes records it.
type Batch struct {
	ID   string `json:"id"`
	Kind string `json:"kind"`
	// Source is the namespace that a clone has copied, or the ID of the undone batch. For an import it is the ID that an
	// export has given to the files, [SourceFiles] or [SourceManual]; it is empty for a seed and an apply of 0.7.0.
	Source string `json:"source,omitempty"`
	Size   int    `json:"size"` // the number of configurations in its plan
}

// IsApply reports whether the batch is an apply. A later apply of the same source replaces its versions without a
// [Conflict].
func (b Batch) IsApply() bool { return b.Kind == BatchImport && b.Source != SourceManual }

// BatchesQuery is the query of GET /rollcall/v1/configs/batches.
type BatchesQuery struct {
	Namespace string `query:"namespace"` // empty: the default one
}

// RecentBatch is a batch in a list. The list has the newest first.
type RecentBatch struct {
	Batch
	Time time.Time `json:"time"`
	User string    `json:"user,omitempty"`
	From string    `json:"from,omitempty"`
	Note string    `json:"note,omitempty"`
}

// UndoQuery is the query of POST /rollcall/v1/configs/undo. See [ImportOptions] for the last five fields.
//
// An undo gives each configuration of a batch the content and the attributes from before it, and removes those that the
// batch has created. It writes nothing if one of them has changed since, or if the history lacks a version.
type UndoQuery struct {
	Batch   string `query:"batch,required"`
	Partial bool   `query:"partial"` // skip the configurations that cannot be undone
	DryRun  bool   `query:"dryRun"`
	Note    string `query:"note"`
	Plan    string `query:"plan"`
	Diff    bool   `query:"diff"`
	Propose bool   `query:"propose"`
}
