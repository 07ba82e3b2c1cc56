package api

// ConfigSelection selects configurations of one namespace. Empty fields select all.
type ConfigSelection struct {
	Namespace string `query:"namespace"` // empty: public
	Group     string `query:"group"`
	DataID    string `query:"dataId"` // a pattern, in which * stands for any text
	// Configs names single configurations as GROUP/DATAID, separated by commas. Each one must exist.
	Configs string `query:"configs"`
	// Partial leaves out what the caller may not read. Without it, the caller needs the right to read
	// everything that the selection could match.
	Partial bool `query:"partial"`
}

// The policies of an import for a configuration that exists and differs.
const (
	PolicyAbort     = "abort" // nothing is written
	PolicySkip      = "skip"
	PolicyOverwrite = "overwrite"
)

// ImportOptions say how an import or a clone writes.
type ImportOptions struct {
	Policy string `query:"policy"` // empty: PolicyAbort
	DryRun bool   `query:"dryRun"` // only report what would change
	Force  bool   `query:"force"`  // accept contents with syntax errors
	Note   string `query:"note"`   // for the history
}

// ImportQuery is the query of POST /rollcall/v1/configs/import. The body is a zip.
type ImportQuery struct {
	Namespace string `query:"namespace"` // empty: public
	// Group limits the import and Prune to one group, and is the group of files that are in no folder.
	Group string `query:"group"`
	ImportOptions
	Prune bool `query:"prune"` // remove the configurations that the zip lacks
	// MaxRemoved refuses the import if Prune would remove more, for example more than a person has confirmed.
	MaxRemoved *int `query:"maxRemoved"`
}

// CloneQuery is the query of POST /rollcall/v1/configs/clone.
type CloneQuery struct {
	ConfigSelection
	To string `query:"to,required"` // the namespace that gets the copies
	ImportOptions
}

// The actions of an [ImportedConfig].
const (
	ImportCreated   = "created"
	ImportChanged   = "changed"
	ImportRemoved   = "removed"
	ImportUnchanged = "unchanged"
	ImportSkipped   = "skipped" // by PolicySkip
	ImportRefused   = "refused" // by the check before the first write
	ImportFailed    = "failed"  // after a timeout, it may still take effect
	ImportPending   = "pending" // not written, because another one was refused or has failed
)

// Imported is the result of an import or a clone.
type Imported struct {
	Namespace string           `json:"namespace"`
	DryRun    bool             `json:"dryRun"`
	Items     []ImportedConfig `json:"items"`
	// Unrecognized has the entries of the zip that are no configurations.
	Unrecognized []UnrecognizedFile `json:"unrecognized,omitempty"`
	Warnings     []string           `json:"warnings,omitempty"`
}

// ImportedConfig is the outcome for one configuration.
type ImportedConfig struct {
	Group  string `json:"group"`
	DataID string `json:"dataId"`
	Action string `json:"action"`
	Number int64  `json:"number,omitempty"` // of the version that has the content of the file; 0 in a dry run
	// Problem is the reason of a refusal or failure, or a syntax error that was forced.
	Problem string `json:"problem,omitempty"`
	Line    int    `json:"line,omitempty"` // of a syntax error, from 1
	Column  int    `json:"column,omitempty"`
}

// UnrecognizedFile is an entry of a zip that was not imported.
type UnrecognizedFile struct {
	Path   string `json:"path"`
	Reason string `json:"reason"`
}

// ImportError is the answer to an import or a clone that was refused or has stopped. It is an [Error] with
// the outcome for each configuration.
type ImportError struct {
	Code   Code     `json:"code"`
	Text   string   `json:"text"`
	Hint   string   `json:"hint"`
	Result Imported `json:"result"`
}

func (e *ImportError) Error() string { return e.Unwrap().Error() }

// Unwrap returns the [*Error].
func (e *ImportError) Unwrap() error { return &Error{Code: e.Code, Text: e.Text, Hint: e.Hint} }
