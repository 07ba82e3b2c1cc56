package api

// ListenerState says whether a listener has the content that it should have, or else why not.
type ListenerState string

// The states.
const (
	ListenerCurrent      ListenerState = "current"      // it has reported or read the content that it should have
	ListenerOutdated     ListenerState = "outdated"     // it has reported another one
	ListenerNotified     ListenerState = "notified"     // it got a notice, and has neither reported nor read since
	ListenerDenied       ListenerState = "denied"       // it may not read the configuration
	ListenerAway         ListenerState = "away"         // its long poll was answered, and it has not polled again
	ListenerDisconnected ListenerState = "disconnected" // its connection has ended before it confirmed
)

// ConfigListenersQuery is the query of GET /rollcall/v1/config/listeners.
type ConfigListenersQuery struct {
	ConfigName
	Pending bool `query:"pending"` // only those that are not current
	// SinceMs has no effect, because the list always includes the pending listeners that have left.
	SinceMs int64 `query:"sinceMs"`
	Page
}

// AddressListenersQuery is the query of GET /rollcall/v1/configs/listeners.
type AddressListenersQuery struct {
	Address   string `query:"address,required"` // without a port
	Namespace string `query:"namespace"`        // empty: the default one; or AllNamespaces
	Page
}

// ConfigListeners is a page of the listeners of a configuration, sorted by address. Missing also has the
// nodes that are too old to answer.
type ConfigListeners struct {
	List[ConfigListener]
	// Complete means that every node has answered for the same version, and that no listener is pending or may
	// be reconnecting. It is true without any listener, too.
	Complete bool `json:"complete"`
	Current  int  `json:"current"`
	Pending  int  `json:"pending"`
	// Uncertain are the nodes that may lack the newest change.
	Uncertain []string `json:"uncertain,omitempty"`
	Number    int64    `json:"number"` // of the newest change
	// UnknownNodes are the missing nodes with their causes, and the nodes whose clients may be reconnecting.
	UnknownNodes []UnknownNode `json:"unknownNodes,omitempty"`
}

// ConfigListener is one client that listens to one configuration.
type ConfigListener struct {
	ConfigName
	Address   string            `json:"address"`
	Node      string            `json:"node"`
	Transport string            `json:"transport"`        // TransportGRPC, or TransportHTTP for long polls
	Client    string            `json:"client,omitempty"` // the id of its connection
	Agent     string            `json:"agent,omitempty"`  // its SDK
	App       string            `json:"app,omitempty"`    // the name that it reports
	Tag       string            `json:"tag,omitempty"`
	Labels    map[string]string `json:"labels,omitempty"`

	State ListenerState `json:"state"`
	// LostMs is how long a pending listener that has left stays pending, unless it returns.
	LostMs int64 `json:"lostMs,omitempty"`
	// MD5 is the checksum that it has reported or read last, and Number a version with that checksum, if one is kept.
	MD5    string `json:"md5,omitempty"`
	Number int64  `json:"number,omitempty"`
	// The version that it should have, and its gray release. They are absent if there is no content for it.
	WantedMD5    string `json:"wantedMd5,omitempty"`
	WantedNumber int64  `json:"wantedNumber,omitempty"`
	Release      string `json:"release,omitempty"`
}
