package api

import "time"

// Overview is the answer to GET /rollcall/v1/overview.
type Overview struct {
	Summary string `json:"summary"` // for people
	// SummaryMessage is the summary for programs.
	SummaryMessage *Message `json:"summaryMessage,omitempty"`
	// Partial is set for a caller without the permission operator read. The overview then has only the problems and
	// the numbers of the services and configurations that the caller may see, and Safe is false.
	Partial bool `json:"partial,omitempty"`
	// Safe reports that no problem has the severity failing or degraded: maintenance may go on with the next node.
	Safe     bool      `json:"safe"`
	MayFail  int       `json:"mayFail"`  // further voting nodes that may fail before the quorum is lost
	Problems []Problem `json:"problems"` // worst first
	// Notices have the severity notice. They are not problems, and do not change the exit code of `rollcall status`.
	Notices []Problem `json:"notices,omitempty"`

	Counts Counts      `json:"counts"`
	Nodes  []NodeState `json:"nodes"`

	// The namespaces and services that use the most memory, the largest first.
	Namespaces []Namespace    `json:"namespaces"`
	Services   []ServiceUsage `json:"services"`

	// Missing are the nodes whose subscriptions and health checks are not counted.
	Missing []string `json:"missing,omitempty"`
}

// Counts are the sizes of the whole cluster.
type Counts struct {
	Namespaces    int `json:"namespaces"`
	Services      int `json:"services"`
	Instances     int `json:"instances"`
	Connections   int `json:"connections"` // of gRPC clients
	Subscriptions int `json:"subscriptions"`
	// Configurations is absent if there are none.
	Configurations int `json:"configurations,omitempty"`
}

// Problem is a condition that needs an action.
type Problem struct {
	Code     ProblemCode `json:"code"`
	Severity Severity    `json:"severity"`
	Text     string      `json:"text"`   // its words may change
	Remedy   string      `json:"remedy"` // the next step

	// TextMessage and RemedyMessage are Text and Remedy in machine-readable form.
	TextMessage   EncodedMessage `json:"textMessage,omitempty"`
	RemedyMessage EncodedMessage `json:"remedyMessage,omitempty"`

	// The subject, as far as there is one.
	Node      string    `json:"node,omitempty"`
	Namespace string    `json:"namespace,omitempty"`
	Group     string    `json:"group,omitempty"`
	Service   string    `json:"service,omitempty"`
	DataID    string    `json:"dataId,omitempty"`
	Subject   string    `json:"subject,omitempty"` // another kind of subject, such as a file or a link
	Count     int       `json:"count,omitempty"`   // of affected instances, callers, checks, nodes or further services
	Since     time.Time `json:"since,omitzero"`

	// MutedUntil is set for a warning that a [Mute] has turned into a notice.
	MutedUntil time.Time `json:"mutedUntil,omitzero"`
	// ChangedBefore is set for a service that has lost instances soon after they were sent a publication.
	ChangedBefore *ChangedBefore `json:"changedBefore,omitempty"`
}

// MuteRequest is the body of PUT /rollcall/v1/mute.
type MuteRequest struct {
	Code ProblemCode `json:"code"`
	For  string      `json:"for"` // a duration, such as 72h; 0 ends the mute
	// Subject limits the mute to one service, configuration, node or other subject. Empty: all present warnings,
	// or those in Namespace and Group if they are set.
	Subject   string `json:"subject,omitempty"`
	Namespace string `json:"namespace,omitempty"` // of a service or configuration, like Group; empty: the default
	Group     string `json:"group,omitempty"`
}

// Mute turns warnings with one code into notices. It covers its subject, or else those that existed when it began.
type Mute struct {
	Code  ProblemCode `json:"code"`
	Until time.Time   `json:"until,omitzero"` // zero: it has ended
	Count int         `json:"count,omitzero"` // of the warnings

	Subject string `json:"subject,omitempty"`
}

// Severity is the weight of a [Problem].
type Severity string

// The severities, worst first.
const (
	SeverityFailing  Severity = "failing"  // persistent writes fail, or stored data cannot be read
	SeverityDegraded Severity = "degraded" // the cluster does its job, but a node needs attention
	SeverityWarning  Severity = "warning"  // the problem does not endanger the cluster
	SeverityNotice   Severity = "notice"   // it needs no action now
)

// ProblemCode is the kind of a [Problem]. Codes are added, never removed or renamed.
type ProblemCode string

// Some codes of problems, worst first. docs/reference/problems.md describes all of them.
const (
	ProblemNoQuorum         ProblemCode = "no-quorum"
	ProblemNoLeader         ProblemCode = "no-leader"
	ProblemNoWritableQuorum ProblemCode = "no-writable-quorum"
	ProblemUndecryptable    ProblemCode = "undecryptable"

	ProblemDeadVoter       ProblemCode = "dead-voter"
	ProblemDataLost        ProblemCode = "data-lost"
	ProblemNodeDown        ProblemCode = "node-down"
	ProblemNodeAhead       ProblemCode = "node-ahead"
	ProblemNodeReadOnly    ProblemCode = "node-read-only"
	ProblemNodeNoLeader    ProblemCode = "node-no-leader"
	ProblemNodeLagging     ProblemCode = "node-lagging"
	ProblemNodesDisagree   ProblemCode = "nodes-disagree"
	ProblemNodeUnreachable ProblemCode = "node-unreachable"
	ProblemNodeDraining    ProblemCode = "node-draining"
	ProblemNodeNotReady    ProblemCode = "node-not-ready"
	ProblemNodeNoVote      ProblemCode = "node-no-vote"
	ProblemNodeSecret      ProblemCode = "node-secret"

	ProblemNodeRemoved        ProblemCode = "node-removed"
	ProblemProvidersDiffer    ProblemCode = "providers-differ"
	ProblemProviderDown       ProblemCode = "provider-down"
	ProblemLinkGone           ProblemCode = "link-gone"
	ProblemNoInstances        ProblemCode = "no-instances"
	ProblemIncomplete         ProblemCode = "incomplete"
	ProblemSwitch             ProblemCode = "switch"
	ProblemLimit              ProblemCode = "limit"
	ProblemHistoryQuota       ProblemCode = "history-quota"
	ProblemProtected          ProblemCode = "protected"
	ProblemUnhealthy          ProblemCode = "unhealthy"
	ProblemCheckStarting      ProblemCode = "check-starting"
	ProblemCheckMisconfigured ProblemCode = "check-misconfigured"
	ProblemCheckUnreachable   ProblemCode = "check-unreachable"
	ProblemCheckDisputed      ProblemCode = "check-disputed"
	ProblemOldDrain           ProblemCode = "old-drain"
	ProblemDNSName            ProblemCode = "dns-name"
	ProblemDNSNamespace       ProblemCode = "dns-namespace"
	ProblemCertificate        ProblemCode = "certificate"
	ProblemAuditLog           ProblemCode = "audit-log"
	ProblemLocalSwitch        ProblemCode = "local-switch"
	ProblemMixedVersions      ProblemCode = "mixed-versions"

	ProblemInstancesLost       ProblemCode = "instances-lost"
	ProblemInstancesRestarting ProblemCode = "instances-restarting"

	ProblemAuthObserve ProblemCode = "auth-observe"
)
