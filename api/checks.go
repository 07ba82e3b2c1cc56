package api

// Checks is the answer to GET /rollcall/v1/checks.
type Checks struct {
	Checks []CheckState `json:"checks"`
	Silent []string     `json:"silentNodes,omitempty"` // nodes that did not answer
}

// The states of a check. All after CheckWaiting say why results do not count as usual.
const (
	CheckUp            = "up"
	CheckDown          = "down"
	CheckWaiting       = "waiting" // for a verdict
	CheckDisputed      = "disputed"
	CheckUnreachable   = "unreachable"
	CheckMisconfigured = "misconfigured"
	CheckFlapping      = "flapping"
	CheckFrozen        = "frozen"
)

// CheckStates returns all states of a check.
func CheckStates() []string {
	return []string{CheckUp, CheckDown, CheckWaiting, CheckDisputed, CheckUnreachable, CheckMisconfigured, CheckFlapping, CheckFrozen}
}

// CheckState describes an instance that the nodes probe.
type CheckState struct {
	Namespace string `json:"namespace"`
	Group     string `json:"group"`
	Service   string `json:"service"`
	Cluster   string `json:"cluster"`
	IP        string `json:"ip"`
	Port      int    `json:"port"`
	Type      string `json:"type"`
	State     string `json:"state"`            // one of CheckStates
	Node      string `json:"node"`             // that decides
	Result    string `json:"result,omitempty"` // of the last probe
	Reason    string `json:"reason,omitempty"`
	TookMs    int64  `json:"tookMs"`
	AgoMs     int64  `json:"agoMs"`             // since the last probe
	NextMs    int64  `json:"nextMs"`            // until the next probe
	SinceMs   int64  `json:"sinceMs,omitempty"` // last change of health, in milliseconds since 1970; 0: none
	Passed    int    `json:"passed"`            // probes in a row
	Failed    int    `json:"failed"`            // probes in a row
}
