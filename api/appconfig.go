package api

import (
	"time"

	"rollcall/naming"
)

// Configs is the answer to GET /rollcall/v1/appconfig and /rollcall/v1/appconfig/versions.
type Configs struct {
	Configs []ConfigState `json:"configs"`
}

// ConfigState is a configuration of applications, or one of its former versions.
type ConfigState struct {
	Namespace  string `json:"namespace"`
	Group      string `json:"group"`
	DataID     string `json:"dataId"`
	Type       string `json:"type"`
	MD5        string `json:"md5"`
	Bytes      int    `json:"bytes"`
	ModifiedMs int64  `json:"modifiedMs"`
	User       string `json:"user,omitempty"` // the author
	From       string `json:"from"`           // the address of the author
	Content    string `json:"content,omitempty"`

	Description string `json:"description,omitempty"`
	App         string `json:"app,omitempty"`
	Tags        string `json:"tags,omitempty"`    // separated by commas
	DataKey     string `json:"dataKey,omitempty"` // of an encrypted content; only beside the content
	// Notes of Nacos's console; only beside the content.
	Use    string `json:"use,omitempty"`
	Effect string `json:"effect,omitempty"`
	Schema string `json:"schema,omitempty"`

	// Number counts the changes of the configuration from 1, those of its gray releases included. It never
	// changes.
	Number int64 `json:"number,omitempty"`
	// Position counts the former versions of the main content, 1 being the newest; only in a history. It
	// shifts with each publication.
	Position int `json:"position,omitempty"`
	// Action is created, changed, restored, promoted, removed or stopped. The last two have no content.
	Action string `json:"action,omitempty"`
	Origin int64  `json:"origin,omitempty"` // the number of the version that was restored or promoted
	// Previous is the version that this one has changed. For a new gray release, that is a main content.
	Previous  int64  `json:"previous,omitempty"`
	Note      string `json:"note,omitempty"`
	CreatedMs int64  `json:"createdMs,omitempty"`
	Live      bool   `json:"live,omitempty"`   // clients get it
	Broken    bool   `json:"broken,omitempty"` // it was published with a syntax error
	// Secret keeps the content out of exports, diffs and searches. Beside a content, it is also set for the previous
	// versions and the gray releases of a secret configuration.
	Secret bool `json:"secret,omitempty"`
	// GrayName is the name that a client of Nacos has given to a gray release for labels.
	GrayName string `json:"grayName,omitempty"`
	// Batch is the import, clone, bulk removal or undo that has written the version, if any.
	Batch Batch `json:"batch,omitzero"`
	// Approval is the proposal that has written the version, if any.
	Approval Approval `json:"approval,omitzero"`
	// Rollout is the ID of the [Rollout] that has written the version, if any.
	Rollout string `json:"rollout,omitempty"`
	// Release names the gray release that this is a version of; empty: the main content.
	Release      string     `json:"release,omitempty"`
	Rule         ConfigRule `json:"rule,omitzero"`
	ReleaseCount int        `json:"releaseCount,omitempty"` // of the configuration; not in a history

	// ListenerCount is the number of clients that listen to the configuration; only with [ConfigsQuery].Listeners.
	ListenerCount *int `json:"listenerCount,omitempty"`
	// Restorable is the number of the last main content; only with [ConfigsQuery].Removed. 0: it is no longer kept.
	Restorable int64 `json:"restorable,omitempty"`
}

// ConfigRule selects the clients of a gray release. One field is set.
type ConfigRule struct {
	Addresses string `json:"addresses,omitempty"` // addresses and networks, separated by commas
	Tag       string `json:"tag,omitempty"`
	Labels    string `json:"labels,omitempty"` // KEY=VALUE, separated by commas; all must match
}

// ConfigName names a configuration, in a query or in JSON. In a request, an empty namespace or group
// stands for the default one.
type ConfigName struct {
	Namespace string `json:"namespace" query:"namespace"`
	Group     string `json:"group"     query:"group"`
	DataID    string `json:"dataId"    query:"dataId,required"`
}

// ConfigsQuery is the query of GET /rollcall/v1/configs. Empty filters select all.
type ConfigsQuery struct {
	Namespace string `query:"namespace"` // empty: the default one; or AllNamespaces
	Group     string `query:"group"`
	DataID    string `query:"dataId"` // a pattern, in which * stands for any text
	App       string `query:"app"`
	Tag       string `query:"tag"`
	Type      string `query:"type"`
	// Gray selects configurations with gray releases. One without a main content is described by its first release.
	Gray bool `query:"gray"`
	// Search finds a part of the data ID in any letter case. With a *, it is a pattern for the whole data ID.
	Search string `query:"q"`
	// Removed selects removed configurations instead. Each has the number, time, author and note of its removal, and
	// the attributes of its last content.
	Removed bool   `query:"removed"`
	Sort    string `query:"sort"` // SortName, also if it is empty, or SortChanged
	// Listeners asks all nodes for the number of listeners. List.Missing has those whose listeners are not counted.
	Listeners bool `query:"listeners"`
	Page
}

// ConfigContentsQuery is the query of GET /rollcall/v1/configs/contents. The answer has the main contents with their
// attributes, in the order of the names. It leaves out those that do not exist, and the rest once it has 4 MiB.
type ConfigContentsQuery struct {
	Namespace string `query:"namespace"`        // empty: the default one
	Configs   string `query:"configs,required"` // GROUP/DATAID, separated by commas
}

// ConfigValuesQuery is the query of GET /rollcall/v1/configs/values.
type ConfigValuesQuery struct {
	Namespace string `query:"namespace"`      // empty: the default one; or AllNamespaces
	Field     string `query:"field,required"` // group, app or tag
	Search    string `query:"q"`              // a part of the value, in any letter case
	Page
}

// ConfigValue is a group, an application or a tag that configurations have.
type ConfigValue struct {
	Value string `json:"value"`
}

// ConfigQuery is the query of GET /rollcall/v1/config.
type ConfigQuery struct {
	ConfigName
	Number *int64 `query:"number"` // of a version; nil: the main content
}

// Config is a version with its content. A configuration that has only gray releases has the number 0 and
// no content.
type Config struct {
	ConfigState
	// Releases are the present gray releases by precedence, without their contents.
	Releases []ConfigState `json:"releases"`
}

// ConfigHistoryQuery is the query of GET /rollcall/v1/config/history.
type ConfigHistoryQuery struct {
	ConfigName
	Page
}

// ConfigWrite has the options of each change of a configuration.
type ConfigWrite struct {
	Note string `json:"note,omitempty" query:"note"` // for the history
	// IfNumber makes the change a conflict unless the main content has this number; 0: unless there is none.
	IfNumber *int64 `json:"ifNumber,omitempty" query:"ifNumber"`
	DryRun   bool   `json:"dryRun,omitempty"   query:"dryRun"` // check everything, and write nothing
	// Discard confirms the [Conflict] whose newest version has this number.
	Discard int64 `json:"discard,omitempty" query:"discard"`
	// Propose stores the change as a [Proposal], and publishes nothing. It needs Note, and a namespace with approval.
	Propose bool `json:"propose,omitempty" query:"propose"`
}

// Conflict lists the changes that a write discards although its author has not seen them, the newest first.
type Conflict struct {
	Changes []UnseenChange `json:"changes"`
}

// UnseenChange is a version of a [Conflict], without its content.
type UnseenChange struct {
	ConfigState
	Diff *ConfigDiff `json:"diff,omitempty"` // from the previous version; only for the newest few
}

// ConfigChange is the body of PATCH /rollcall/v1/config. A nil field stays as it is.
type ConfigChange struct {
	Content *string `json:"content,omitempty"` // required for a new configuration
	// Type is the format. If it is empty, or nil for a new configuration, the end of the name decides,
	// unless there is a type other than text.
	Type        *string `json:"type,omitempty"`
	Description *string `json:"description,omitempty"`
	App         *string `json:"app,omitempty"`
	Tags        *string `json:"tags,omitempty"`    // separated by commas
	DataKey     *string `json:"dataKey,omitempty"` // required to replace an encrypted content
	Use         *string `json:"use,omitempty"`
	Effect      *string `json:"effect,omitempty"`
	Schema      *string `json:"schema,omitempty"`
	// Secret adds or removes the tag rollcall:secret; see [ConfigState]. Nothing else removes that tag.
	Secret *bool `json:"secret,omitempty"`

	ConfigWrite
	RolloutOptions
	Force bool `json:"force,omitempty"` // publish a content with a syntax error
	// NamespaceMode lets the mode of the namespace decide about a syntax error. Force wins.
	NamespaceMode bool `json:"namespaceMode,omitempty"`
}

// ConfigRestore is the body of POST /rollcall/v1/config/restore. It has a number or a position; see [ConfigState].
type ConfigRestore struct {
	Number   *int64 `json:"number,omitempty"`
	Position *int64 `json:"position,omitempty"`
	ConfigWrite
}

// ConfigRemoval is the query of DELETE /rollcall/v1/config. With IfNumber, a gray release of another author is a [Conflict].
type ConfigRemoval struct {
	ConfigName
	ConfigWrite
}

// ConfigChanged is the result of a change, or what a dry run expects.
type ConfigChanged struct {
	ConfigName
	Changed bool  `json:"changed"` // false: it was like that already
	DryRun  bool  `json:"dryRun,omitempty"`
	Number  int64 `json:"number,omitempty"` // of the new version, or else of the present one
	Origin  int64 `json:"origin,omitempty"` // the version that was restored or promoted
	// MD5 is the checksum of the content. It is absent if the caller has not sent the content and may not read it.
	MD5 string `json:"md5,omitempty"`
	// Warning is the syntax error of a content that was accepted in spite of it.
	Warning *ConfigWarning `json:"warning,omitempty"`
	// Gray has the live gray releases, apart from one that the change itself writes; nil: there are none.
	Gray *GrayReleases `json:"gray,omitempty"`
	// Discarded is the conflict that the request has confirmed, for a caller who may read the configuration.
	Discarded *Conflict `json:"discarded,omitempty"`
	// ApprovalRequired is set by a dry run if the change can only be proposed.
	ApprovalRequired bool `json:"approvalRequired,omitempty"`
	// Seen is the [ProposedChange.Seen] of such a change.
	Seen int64 `json:"seen,omitempty"`
	// Proposal is the ID of the proposal that was stored. The other fields are then those of a dry run.
	Proposal string `json:"proposal,omitempty"`
	// Rollout is the ID of the [Rollout] that has begun. Number is then that of its gray release.
	Rollout string `json:"rollout,omitempty"`
}

// ConfigWarning is a syntax error. Line and Column count from 1.
type ConfigWarning struct {
	Text   string `json:"text"` // may quote the content
	Line   int    `json:"line"`
	Column int    `json:"column"`
}

// ConfigSearch is the body of POST /rollcall/v1/configs/search. The text may be a secret, and so is not in
// the URL, which proxies log.
type ConfigSearch struct {
	Text       string `json:"text"` // a part of one line
	IgnoreCase bool   `json:"ignoreCase,omitempty"`
	// ShowSecrets leaves passwords unmasked. Secret configurations are never searched.
	ShowSecrets bool `json:"showSecrets,omitempty"`
}

// ConfigSearchQuery is the query of that route. The size of a page counts configurations.
type ConfigSearchQuery struct {
	Namespace string `query:"namespace"` // empty: the default one; or AllNamespaces
	Group     string `query:"group"`     // empty: all
	DataID    string `query:"dataId"`    // a pattern, in which * stands for any text
	Page
}

// ConfigMatches is a page of a search. A page reads a limited amount, so that it can be empty and yet have
// a next one. Gray releases follow all main contents.
type ConfigMatches struct {
	Items []ConfigMatch `json:"items"`
	Next  string        `json:"next,omitempty"` // see List.Next
}

// ConfigMatch is a content that has the text.
type ConfigMatch struct {
	ConfigName
	Number  int64        `json:"number"`
	Release string       `json:"release,omitempty"` // empty: the main content
	Count   int          `json:"count"`             // of the matching lines
	Lines   []ConfigLine `json:"lines"`             // the first of them
}

// ConfigLine is a line that has the text.
type ConfigLine struct {
	Line    int    `json:"line"`    // from 1
	Excerpt string `json:"excerpt"` // around the first match; … marks a cut
}

// ConfigNameOf returns the name of the configuration with a key, whose Name is the data id.
func ConfigNameOf(k naming.ServiceKey) ConfigName {
	return ConfigName{Namespace: k.Namespace, Group: k.Group, DataID: k.Name}
}

// ConfigKey returns the key of the configuration. It fills in no defaults.
func (n ConfigName) ConfigKey() naming.ServiceKey {
	return naming.ServiceKey{Namespace: n.Namespace, Group: n.Group, Name: n.DataID}
}

// MaxKeyReplacement is how long POST /rollcall/v1/configs/key may take. After it the nodes complete
// the replacement without an answer.
const MaxKeyReplacement = 15 * time.Minute
