package api

// The states of a [ComparedConfig].
const (
	ComparedOnlyHere  = "onlyHere"
	ComparedOnlyThere = "onlyThere"
	ComparedDifferent = "different" // in the main content or in an attribute
	ComparedEqual     = "equal"
)

// ConfigComparisonQuery is the query of GET /rollcall/v1/configs/compare.
type ConfigComparisonQuery struct {
	Namespace string `query:"namespace"`     // "here"; empty: the default one
	With      string `query:"with,required"` // "there"
	Search    string `query:"q"`             // see [ConfigsQuery]
	State     string `query:"state"`         // empty: all
	Keys      bool   `query:"keys"`          // count the keys that differ; see [ComparedConfig]
	Page
}

// ConfigComparison is a page of the configurations of two namespaces, sorted by group and data ID. It ignores gray releases.
type ConfigComparison struct {
	List[ComparedConfig]
	// Counts has the number of configurations in each state, whichever the query selects. It is counted for the first page.
	Counts map[string]int `json:"counts"`
}

// ComparedConfig is a name that at least one of two namespaces has.
type ComparedConfig struct {
	Group  string `json:"group"`
	DataID string `json:"dataId"`
	State  string `json:"state"`
	// Here and There are the compared versions, without their contents.
	Here  *ConfigState `json:"here,omitempty"`
	There *ConfigState `json:"there,omitempty"`
	// Keys is set on request if the contents differ and their keys can be compared. It is absent for large contents,
	// and for the last items of a page with much content.
	Keys *KeyCounts `json:"keys,omitempty"`
}

// KeyCounts has the number of keys in each state.
type KeyCounts struct {
	OnlyHere  int `json:"onlyHere"`
	OnlyThere int `json:"onlyThere"`
	Different int `json:"different"`
	Equal     int `json:"equal"`
}

// KeyComparisonQuery is the query of GET /rollcall/v1/configs/compare/keys.
type KeyComparisonQuery struct {
	ConfigName        // "here"
	With       string `query:"with,required"` // the namespace "there"
	// ShowSecrets leaves passwords unmasked. It does not reveal a secret configuration.
	ShowSecrets bool `query:"showSecrets"`
}

// The reasons why a [KeyComparison] has no keys.
const (
	KeysOtherFormat = "format" // not YAML, properties or JSON
	KeysEncrypted   = "encrypted"
	KeysSecret      = "secret"
	KeysUnparsable  = "unparsable"
	KeysTooLarge    = "tooLarge"
)

// KeyComparison compares the main contents of a configuration in two namespaces by key. Each side is read in its own
// format, and has no keys if it does not exist. Values are compared as text, as Spring Boot reads them.
type KeyComparison struct {
	// Items has the keys that are only here, then those only there, then those that differ.
	Items  []ComparedKey `json:"items"`
	Counts KeyCounts     `json:"counts"`
	// Truncated means that Items lacks some keys, or has only the start of a long key or value. Counts is complete.
	Truncated bool `json:"truncated,omitempty"`
	// Skipped is the reason why the keys were not compared, and SkippedIn the namespace whose content caused it.
	Skipped   string `json:"skipped,omitempty"`
	SkippedIn string `json:"skippedIn,omitempty"`
}

// ComparedKey is a key as Spring Boot names it, such as a.b[0].c. The key of a document that applies only to some
// profiles starts with those, as in "(prod) server.port".
type ComparedKey struct {
	Key   string `json:"key"`
	State string `json:"state"` // as of a [ComparedConfig]
	Here  string `json:"here"`
	There string `json:"there"`
	// Secret means that a value looks like a credential. Both values are then masked, unless the query asks for them.
	Secret bool `json:"secret,omitempty"`
}
