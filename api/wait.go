package api

import "time"

// MaxWaitTimeout bounds [Wait].Timeout.
const MaxWaitTimeout = 5 * time.Minute

// Wait is the body of POST /rollcall/v1/holders/wait. A wait can span several requests, to any nodes.
type Wait struct {
	// Timeout is how long this request blocks at most, such as 30s. Empty: it asks each node once.
	Timeout string `json:"timeout,omitempty"`
	// Continue is the field of the same name in the previous answer. Empty: a new wait begins.
	Continue string `json:"continue,omitempty"`
}

// UnknownNode is a node whose clients are not known at present. No wait is complete while there is one.
type UnknownNode struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
	Text   string `json:"text"` // a sentence with the node and the cause
}

// The reasons of an [UnknownNode].
const (
	UnknownSilent       = "silent"       // it did not answer
	UnknownReconnecting = "reconnecting" // it has lost clients, which may not have reached another node yet
)

// HoldersProgress is the answer of POST /rollcall/v1/holders/wait.
type HoldersProgress struct {
	Holders
	Continue string `json:"continue"`
}

// ConfigWait is the body of POST /rollcall/v1/configs/wait.
type ConfigWait struct {
	Wait
	Configs []ConfigVersion `json:"configs"`
	// SinceMs has no effect, because every wait includes the listeners that have left.
	SinceMs int64 `json:"sinceMs,omitempty"`
}

// ConfigVersion names a version of a configuration.
type ConfigVersion struct {
	ConfigName
	Number int64 `json:"number,omitempty"` // 0: the present one
	// MD5 is the checksum that the version must have, or empty if it must have no content; nil: any. Send it, because
	// numbers can be used again after a recovery from a snapshot.
	MD5 *string `json:"md5,omitempty"`
}

// ConfigProgress is the answer of POST /rollcall/v1/configs/wait.
type ConfigProgress struct {
	Complete     bool             `json:"complete"` // all items are confirmed
	Items        []ConfigDelivery `json:"items"`    // in the order of the request
	UnknownNodes []UnknownNode    `json:"unknownNodes,omitempty"`
	// Uncertain are the nodes that may lack the newest change; see [ConfigListeners].
	Uncertain []string `json:"uncertain,omitempty"`
	// LostMs is the time until the last of the pending listeners that have left is given up.
	LostMs   int64  `json:"lostMs,omitempty"`
	Continue string `json:"continue"`
}

// ConfigDelivery tells how far the listeners of a configuration have followed it.
type ConfigDelivery struct {
	ConfigVersion                  // with the number of the newest change
	State         string           `json:"state"`
	Current       int              `json:"current"`
	Pending       int              `json:"pending"`
	Listeners     []ConfigListener `json:"listeners,omitempty"` // the first 20 pending ones
	// ClientsHidden is set if Listeners is left out, because the caller may not identify them; see [Hidden].
	ClientsHidden bool `json:"clientsHidden,omitempty"`
	// Own and Others divide Current and Pending. Own are the listeners that get the version. Others get another gray
	// release or the main content, so they do not confirm this version.
	Own    *ConfigAudience  `json:"own,omitempty"`
	Others []ConfigAudience `json:"others,omitempty"`
}

// ConfigAudience counts the listeners that get the main content, or one gray release.
type ConfigAudience struct {
	Release string `json:"release,omitempty"` // empty: the main content
	Current int    `json:"current"`
	Pending int    `json:"pending"`
}

// The states of a [ConfigDelivery]. Only a pending one is waited for.
const (
	DeliveryConfirmed = "confirmed" // every listener on every node has the content that it should have
	DeliveryPending   = "pending"
	DeliveryReplaced  = "replaced"  // a later change has undone the version
	DeliveryNotFound  = "not-found" // there is no such version, or no configuration and no listener
)
