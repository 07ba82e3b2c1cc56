package api

// Checks is the answer to GET /rollcall/v1/checks.
type Checks struct {
	Checks []CheckState `json:"checks"`
	Silent []string     `json:"silentNodes,omitempty"` // nodes that did not answer
}

// The states of a check. All after CheckStarting say why results do not count as usual.
const (
	CheckUp            = "up"
	CheckDown          = "down"
	CheckWaiting       = "waiting"  // for a verdict
	CheckStarting      = "starting" // a new process has not passed yet
	CheckDisputed      = "disputed"
	CheckUnreachable   = "unreachable"
	CheckMisconfigured = "misconfigured"
	CheckFlapping      = "flapping"
	CheckFrozen        = "frozen"
)

// CheckStates returns all states of a check.
func CheckStates() []string {
	return []string{
		CheckUp, CheckDown, CheckWaiting, CheckStarting,
		CheckDisputed, CheckUnreachable, CheckMisconfigured, CheckFlapping, CheckFrozen,
	}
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

// CheckSettings configure the checks of the instances of one cluster. Defaults are filled in,
// and credentials are replaced by ******.
type CheckSettings struct {
	Cluster    string `json:"cluster"`
	Configured bool   `json:"configured"` // false: the cluster has no settings of its own
	Instances  int    `json:"instances"`  // in the cluster

	Type       string `json:"type"`           // TCP, HTTP, GRPC, MYSQL or NONE
	Port       int    `json:"port,omitempty"` // absent: that of each instance
	IntervalMs int64  `json:"intervalMs"`
	TimeoutMs  int64  `json:"timeoutMs"`
	Rise       int    `json:"rise"`   // passed probes in a row that make an instance healthy
	Fall       int    `json:"fall"`   // others in a row that make it unhealthy
	Strict     bool   `json:"strict"` // an instance that was never reached becomes unhealthy too

	TLS        bool   `json:"tls"`
	ServerName string `json:"serverName,omitempty"`
	Verify     bool   `json:"verify"`

	Path         string `json:"path,omitempty"`    // of HTTP, like the next two
	Headers      string `json:"headers,omitempty"` // name:value, joined by |
	ExpectedCode int    `json:"expectedCode,omitempty"`
	GRPCService  string `json:"grpcService,omitempty"`
	User         string `json:"user,omitempty"` // of MYSQL, like the next two
	Password     string `json:"password,omitempty"`
	Command      string `json:"command,omitempty"`

	// NotPassed is set only in the answer to a change. It has a result for each instance in traffic that has not passed
	// a probe with the new settings.
	NotPassed []Probe `json:"notPassed,omitempty"`
}

// CheckChange is the body of PATCH /rollcall/v1/checks/settings; see [CheckSettings]. Absent values stay as
// they are, a zero value selects the default, and ****** keeps a credential. A new type drops the
// settings of the old one.
type CheckChange struct {
	Reset bool `json:"reset,omitempty"` // begin with the defaults; alone, it turns the check of an ephemeral service off

	Type       *string `json:"type,omitempty"`
	Port       *int    `json:"port,omitempty"`
	IntervalMs *int32  `json:"intervalMs,omitempty"`
	TimeoutMs  *int32  `json:"timeoutMs,omitempty"`
	Rise       *int    `json:"rise,omitempty"`
	Fall       *int    `json:"fall,omitempty"`
	Strict     *bool   `json:"strict,omitempty"`

	TLS        *bool   `json:"tls,omitempty"`
	ServerName *string `json:"serverName,omitempty"`
	Verify     *bool   `json:"verify,omitempty"` // absent: turned on when the check begins to send credentials over TLS

	Path         *string `json:"path,omitempty"`
	Headers      *string `json:"headers,omitempty"`
	ExpectedCode *int    `json:"expectedCode,omitempty"`
	GRPCService  *string `json:"grpcService,omitempty"`
	User         *string `json:"user,omitempty"`
	Password     *string `json:"password,omitempty"`
	Command      *string `json:"command,omitempty"`
}

// ClusterName names a cluster of a service. Without one, a read selects all and a change DEFAULT.
type ClusterName struct {
	ServiceName
	Cluster string `query:"cluster"`
}

// CheckTarget is the query of PATCH /rollcall/v1/checks/settings.
type CheckTarget struct {
	ClusterName
	Force bool `query:"force"` // store the settings without a probe, even if all instances in traffic fail them
}

// ProbePassed is the [Probe].Result of a success.
const ProbePassed = "passed"

// Probe is the result of one node for one instance, from POST /rollcall/v1/checks/probe. It changes no health.
type Probe struct {
	Address string `json:"address"`
	Cluster string `json:"cluster"`
	Type    string `json:"type"`
	Node    string `json:"node"`
	Result  string `json:"result"` // passed, failed, degraded, no-answer, no-route, misconfigured or inconclusive
	Reason  string `json:"reason,omitempty"`
	TookMs  int64  `json:"tookMs"`
}
