package api

import (
	"encoding/json"
	"time"
)

// AuditLine is one change that a request has made.
type AuditLine struct {
	ID       string    `json:"id"`       // equal on all nodes; sorts by time
	Time     time.Time `json:"time"`     // by the leader's clock
	Actor    string    `json:"actor"`    // the user; without a login, the address
	Verified bool      `json:"verified"` // the actor has logged in
	From     string    `json:"from"`     // IP address of the sender
	Agent    string    `json:"agent"`    // its program, in its own words
	Node     string    `json:"node"`     // that served the request
	Routine  bool      `json:"routine"`  // the sender was an application, not an operator
	// ActorID is the stable id of an actor at its identity provider, where names can change.
	ActorID string `json:"actorId,omitempty"`

	Kind      string `json:"kind"`   // see AuditKinds; later versions may have more
	Action    string `json:"action"` // created, changed, deleted, drained, undrained, left, removed, restored, served, or gray-published, -stopped or -promoted
	Namespace string `json:"namespace,omitempty"`
	Group     string `json:"group,omitempty"`
	Service   string `json:"service,omitempty"`
	Cluster   string `json:"cluster,omitempty"` // of an override, a drain or a health
	Name      string `json:"name,omitempty"`    // of the changed thing; of an instance, its address

	// Before and After have the fields that differ, with "***" for secrets. A value that is no object, or is
	// longer than 1,024 bytes, is a string.
	Before json.RawMessage `json:"before,omitempty"`
	After  json.RawMessage `json:"after,omitempty"`
	// Readable has the same values in the notation of commands, if that differs: a duration is "2s", and the production
	// mark of a namespace is true, false or "unmarked".
	Readable *AuditValues `json:"readable,omitempty"`
	// HistoryReplaced is set for a configuration if a later restore has replaced all histories. The numbers in the
	// values can then belong to other versions.
	HistoryReplaced bool `json:"historyReplaced,omitempty"`
}

// AuditValues are the values before and after a change.
type AuditValues struct {
	Before json.RawMessage `json:"before,omitempty"`
	After  json.RawMessage `json:"after,omitempty"`
}

// Values returns the values of the line for people.
func (l *AuditLine) Values() AuditValues {
	if l.Readable != nil {
		return *l.Readable
	}
	return AuditValues{l.Before, l.After}
}

// The kinds of an [AuditLine].
const (
	AuditService       = "service"
	AuditCluster       = "cluster"
	AuditInstance      = "instance"
	AuditOverride      = "override"
	AuditDrain         = "drain"
	AuditHealth        = "health"
	AuditSwitch        = "switch"
	AuditNamespace     = "namespace"
	AuditConfiguration = "configuration"
	AuditUser          = "user"
	AuditRole          = "role"
	AuditToken         = "token"
	AuditKey           = "key"
	AuditNode          = "node"
	AuditRestore       = "restore"
	AuditBaseline      = "baseline"
	AuditMute          = "mute"
	AuditProposal      = "proposal" // with the actions proposed, approved, rejected and withdrawn; Name is its ID
	AuditRequest       = "request"  // changed only the node that served it, such as its log level
)

// AuditKinds returns the kinds that this version knows.
func AuditKinds() []string {
	return []string{
		AuditService, AuditCluster, AuditInstance, AuditOverride, AuditDrain, AuditHealth, AuditSwitch, AuditNamespace,
		AuditConfiguration, AuditUser, AuditRole, AuditToken, AuditKey, AuditNode, AuditRestore, AuditRequest,
		AuditMute, AuditBaseline, AuditProposal,
	}
}

// AuditQuery selects lines of the audit. An empty field selects all.
type AuditQuery struct {
	Page
	Since     time.Time `query:"since"`
	Until     time.Time `query:"until"` // exclusive
	Actor     string    `query:"actor"` // a user, PROVIDER/ID, an IP address, user@address, or anonymous
	Kind      string    `query:"kind"`
	Namespace string    `query:"namespace"` // with Service, empty stands for the default one, as does Group
	Group     string    `query:"group"`
	Service   string    `query:"service"`
	Routine   *bool     `query:"routine"`
	DataID    string    `query:"dataId"` // of a configuration; with the same defaults as Service
	// Text is a part of the name of the changed thing, or of the application of a token, in any letter case.
	Text string `query:"q"`
}
