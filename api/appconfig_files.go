package api

// ConfigSelection selects configurations of one namespace. Empty fields select all.
type ConfigSelection struct {
	Namespace string `query:"namespace"` // empty: public
	Group     string `query:"group"`
	DataID    string `query:"dataId"` // a pattern, in which * stands for any text
	// Search, App, Tag, Type and Gray are the filters of [ConfigsQuery]. Gray selects the main contents of
	// configurations that have gray releases.
	Search string `query:"q"`
	App    string `query:"app"`
	Tag    string `query:"tag"`
	Type   string `query:"type"`
	Gray   bool   `query:"gray"`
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
	// Plan is the [Imported.Plan] of a dry run. If the request would now do anything else, it writes nothing and
	// fails with [CodeConflict] and the present plan.
	Plan string `query:"plan"`
	Diff bool   `query:"diff"` // fill [ImportedConfig.Diff] in a dry run
	// ShowSecrets leaves the passwords in diffs unmasked. It does not reveal a secret configuration.
	ShowSecrets bool `query:"showSecrets"`
	// Propose stores the changes as one [Proposal], and publishes nothing. It needs Note, and a namespace with approval.
	Propose bool `query:"propose"`
}

// ImportQuery is the query of POST /rollcall/v1/configs/import. The body is a zip or a MySQL dump.
type ImportQuery struct {
	// Namespace receives the files of a zip; empty: public. Of a dump it selects one namespace, or [AllNamespaces].
	Namespace string `query:"namespace"`
	// Group limits the import and Prune to one group, and is the group of files that are in no folder.
	Group string `query:"group"`
	// DataID limits the import and Prune to a pattern, in which * stands for any text.
	DataID string `query:"dataId"`
	// FromNamespace allows files that were exported from other namespaces, which it names, separated by commas.
	FromNamespace string `query:"fromNamespace"`
	ImportOptions
	RolloutOptions
	Prune bool `query:"prune"` // remove the configurations that the zip lacks
	// MaxRemoved refuses the import if Prune would remove more, for example more than a person has confirmed.
	MaxRemoved *int `query:"maxRemoved"`
	// SkipInvalid skips files that are blank, too large or not UTF-8, or have an invalid name. Prune keeps their
	// configurations.
	SkipInvalid bool `query:"skipInvalid"`
	// SkipRefused does the same for files that the check refuses, as for a syntax error or an unknown type. It skips no
	// conflict.
	SkipRefused bool `query:"skipRefused"`
	// ForceConflicts replaces the versions that the files have not seen; see [ImportedConfig.Conflict].
	ForceConflicts bool `query:"forceConflicts"`
}

// RemoveConfigsQuery is the query of DELETE /rollcall/v1/configs. See [ImportOptions] for the last five fields.
type RemoveConfigsQuery struct {
	Namespace string `query:"namespace"`        // absent: public
	Configs   string `query:"configs,required"` // GROUP/DATAID, separated by commas
	DryRun    bool   `query:"dryRun"`
	Note      string `query:"note"`
	Plan      string `query:"plan"`
	Diff      bool   `query:"diff"`
	Propose   bool   `query:"propose"`
}

// CloneQuery is the query of POST /rollcall/v1/configs/clone.
type CloneQuery struct {
	ConfigSelection
	To string `query:"to,required"` // the namespace that gets the copies
	// As names the copies as GROUP/DATAID, one for each entry of Configs and in the same order. With it, To may be the
	// namespace of the originals.
	As string `query:"as"`
	ImportOptions
}

// The actions of an [ImportedConfig].
const (
	ImportCreated   = "created"
	ImportChanged   = "changed"
	ImportRemoved   = "removed"
	ImportUnchanged = "unchanged"
	ImportSkipped   = "skipped" // by PolicySkip, SkipInvalid or SkipRefused
	ImportRefused   = "refused" // by the check before the first write
	ImportFailed    = "failed"  // after a timeout, it may still take effect
	ImportPending   = "pending" // not written, because another one was refused or has failed
)

// Imported is the result of an import, a clone or a bulk removal. That of a dry run is the plan.
type Imported struct {
	Namespace string           `json:"namespace"`
	DryRun    bool             `json:"dryRun"`
	Items     []ImportedConfig `json:"items"`
	// Unrecognized has the entries of the zip that are no configurations.
	Unrecognized []UnrecognizedFile `json:"unrecognized,omitempty"`
	Warnings     []string           `json:"warnings,omitempty"`
	// Plan identifies the changes of a dry run and the versions that they replace; see [ImportOptions].
	Plan string `json:"plan,omitempty"`
	// Batch is the ID by which [UndoQuery] undoes the change. It is empty if nothing was written.
	Batch string `json:"batch,omitempty"`
	// ApprovalRequired is set in a plan that can only be proposed.
	ApprovalRequired bool `json:"approvalRequired,omitempty"`
	// Proposal is the ID of the proposal that was stored. The other fields are then those of a plan.
	Proposal string `json:"proposal,omitempty"`
	// Rollout is the ID of the [Rollout] that has begun. The numbers of changed contents are then those of its gray
	// releases, and Batch can be undone only after its promotion.
	Rollout string `json:"rollout,omitempty"`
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
	// Namespace is set if that of the result is [AllNamespaces].
	Namespace string `json:"namespace,omitempty"`
	// MD5 is the checksum of the version Number, if the caller may read it.
	MD5 string `json:"md5,omitempty"`
	// Gray has the gray releases of the configuration, also if it is unchanged; nil: there are none.
	Gray *GrayReleases `json:"gray,omitempty"`
	// Conflict has the changes that were published since the files were exported or applied. The item is refused, unless
	// ForceConflicts discards them. It has no changes for a caller who may not read the configuration.
	Conflict *Conflict `json:"conflict,omitempty"`

	// The other fields are set only in a plan.

	Seen     int64 `json:"seen,omitempty"`     // the version of the stored main content; 0: there is none
	Releases int   `json:"releases,omitempty"` // the gray releases that a removal stops
	// Listeners and Diff are set for a change of a configuration that the caller may read.
	Listeners *int        `json:"listeners,omitempty"`
	Diff      *ConfigDiff `json:"diff,omitempty"`
	// GrayListeners is the part of Listeners that stays on a gray release, and so does not get the new content.
	GrayListeners int `json:"grayListeners,omitempty"`
}

// ConfigDiff is a planned change of a configuration.
type ConfigDiff struct {
	Content    string            `json:"content,omitempty"` // a unified diff
	Attributes []AttributeChange `json:"attributes,omitempty"`
	Truncated  bool              `json:"truncated,omitempty"` // a size limit has cut off all or part of it
	Secret     bool              `json:"secret,omitempty"`    // the content changes, and is left out because it is secret
}

// AttributeChange is a change of an attribute, which is named by its key in .metadata.yml.
type AttributeChange struct {
	Name string `json:"name"`
	From string `json:"from"`
	To   string `json:"to"`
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
