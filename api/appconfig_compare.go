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
	Page
}

// ConfigComparison is a page of the configurations of two namespaces, sorted by group and data ID. It ignores gray releases.
type ConfigComparison struct {
	List[ComparedConfig]
	// Counts has the number of configurations in each state, whichever the query selects. It is counted for the first page.
	Counts map[string]int `json:"counts"`
	// Partial means that the caller's permissions do not cover both namespaces. The comparison has only the names that
	// the caller may read in both.
	Partial bool `json:"partial,omitempty"`
}

// ComparedConfig is a name that at least one of two namespaces has.
type ComparedConfig struct {
	Group  string `json:"group"`
	DataID string `json:"dataId"`
	State  string `json:"state"`
	// Here and There are the compared versions, without their contents.
	Here  *ConfigState `json:"here,omitempty"`
	There *ConfigState `json:"there,omitempty"`
}
