package api

// ConfigReleasesQuery is the query of GET /rollcall/v1/configs/releases.
type ConfigReleasesQuery struct {
	Namespace string `query:"namespace"` // empty: the default one; or AllNamespaces
	Group     string `query:"group"`     // empty: all, or with DataID the default one
	DataID    string `query:"dataId"`    // empty: all
	Page
}

// ConfigRelease is a gray release without its content. A list has those of one configuration by precedence.
type ConfigRelease struct {
	ConfigState
	Listeners int `json:"listeners"` // that it applies to, on all nodes
	Current   int `json:"current"`   // those of them that have it
	// Harm is the evidence that it has harmed a recipient; empty: there is none. A promotion then needs Force.
	Harm        string         `json:"harm,omitempty"`
	HarmMessage EncodedMessage `json:"harmMessage,omitempty"`
}

// ConfigReleaseName names a gray release. It is the query of GET /rollcall/v1/config/release.
type ConfigReleaseName struct {
	ConfigName
	Release string `query:"release"` // empty: the only one
}

// ConfigReleaseChange is the body of PUT /rollcall/v1/config/release. It replaces a release with the same
// name, to which IfNumber refers.
type ConfigReleaseChange struct {
	Rule    ConfigRule `json:"rule"`
	Content string     `json:"content"`
	DataKey *string    `json:"dataKey,omitempty"` // required beside an encrypted content
	ConfigWrite
	Force bool `json:"force,omitempty"` // publish a content with a syntax error
	// Extends is [PickedAddresses.Extends]. It is a condition like IfNumber, which takes precedence.
	Extends *int64 `json:"extends,omitempty"`
	// Base is the version that Content was edited from. Replacing any other version of another author is a [Conflict],
	// and so is a promotion after the main content of Base has changed.
	Base *int64 `json:"base,omitempty"`
	// Stops names another release, which ends once this one is stored. With Base, it must have that version.
	Stops string `json:"stops,omitempty"`
}

// ConfigRuleMatchQuery is the query of GET /rollcall/v1/config/release/match. It has one field of a
// [ConfigRule], or Percent.
type ConfigRuleMatchQuery struct {
	ConfigName
	Addresses string `query:"addresses"`
	Tag       string `query:"tag"`
	Labels    string `query:"labels"`
	Replaces  string `query:"replaces"` // a gray release that counts as stopped
	// Percent picks that share of the addresses of the present listeners, from 1 to 100, and at least one. The pick
	// includes the addresses of the live release for addresses. The request is a conflict if that release has more
	// than the share, or if there is no listener.
	Percent *int `query:"percent"`
}

// ConfigRuleMatch counts the listeners that a gray release with a rule would get now.
type ConfigRuleMatch struct {
	Listeners  int      `json:"listeners"`         // of the configuration, on all nodes
	Selected   int      `json:"selected"`          // would get the release
	Overridden int      `json:"overridden"`        // match the rule, but get a release that takes precedence
	Missing    []string `json:"missing,omitempty"` // nodes whose listeners are not counted
	// Picked is the result of a query with Percent.
	Picked *PickedAddresses `json:"picked,omitempty"`
}

// PickedAddresses is an address rule for a share of the listeners.
type PickedAddresses struct {
	Addresses string `json:"addresses"` // for [ConfigRule]
	Count     int    `json:"count"`     // of the listeners' addresses that it selects
	Of        int    `json:"of"`        // all addresses of listeners
	// Extends is the version of the live release for addresses, or 0. Send it with the rule.
	Extends int64 `json:"extends"`
}

// ConfigReleaseEnd is the query of DELETE /rollcall/v1/config/release, where IfNumber refers to the release,
// and of POST /rollcall/v1/config/release/promote.
type ConfigReleaseEnd struct {
	ConfigReleaseName
	ConfigWrite
	Force bool `query:"force"` // promote a release that has harmed a recipient
	// IfRelease refuses the request unless the live version of the gray release has this number.
	IfRelease *int64 `query:"ifRelease"`
}

// ConfigReleaseChanged is the result of a change of a gray release.
type ConfigReleaseChanged struct {
	ConfigChanged
	Release string `json:"release"`
}

// GrayReleases are the gray releases that were live at the time of a change. Their clients do not get the change,
// unless Ended is set.
type GrayReleases struct {
	Count int      `json:"count"`
	Names []string `json:"names,omitempty"` // by precedence; absent if the caller may not read the configuration
	Ended bool     `json:"ended,omitempty"` // by a removal
}
