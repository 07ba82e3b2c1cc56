package api

import (
	"slices"
	"time"
)

// The limits of the waiting times of a [DrainQuery].
const (
	DefaultDrainWait = 90 * time.Second // covers the restart of a node
	MaxDrainWait     = 5 * time.Minute  // of Wait, of Settle and of MinHealthy
)

// DefaultMinHealthy is the default of [UndrainQuery].MinHealthy.
const DefaultMinHealthy = 10 * time.Second

// MaxSignOfLife is the longest wait for the heartbeat with which a process shows that it has outlived MinHealthy.
const MaxSignOfLife = time.Minute

// DrainTarget selects instances. It needs an address,
// or a service and a selector. Without a service it selects from all services that the caller
// may write; an empty namespace or group then stands for all.
type DrainTarget struct {
	InstanceFilter
	DryRun bool `query:"dryRun"` // change nothing, and do not wait
}

// DrainQuery is the query of POST /rollcall/v1/instances/drain. Durations are texts such as 30s or 1h.
type DrainQuery struct {
	DrainTarget
	// Wait limits the request. Empty: it waits up to DefaultDrainWait for subscribers, and then for lost ones and for
	// caches.
	Wait   string `query:"wait"`
	Settle string `query:"settle"` // replaces the estimated time of the caches, and is added to Wait
	For    string `query:"for"`    // the drain ends after this time at the latest
	Reason string `query:"reason"` // at most 200 bytes
	Force  bool   `query:"force"`  // accept harm to the callers, and lost callers
	// Keep leaves an earlier drain as it is, with its reason and end. Only services that the caller may read are then selected.
	Keep bool `query:"keep"`
	// Whole refuses the drain if callers need one of its instances. Otherwise the other instances are drained.
	Whole bool `query:"whole"`
}

// UndrainQuery is the query of DELETE /rollcall/v1/instances/drain.
type UndrainQuery struct {
	DrainTarget
	// Wait is the longest wait until the instances are registered, pass their checks, and their subscribers have them in
	// traffic. Empty or 0s: the drains end at once.
	Wait string `query:"wait"`
	// MinHealthy is the time for which all of that must then stay true. It is added to Wait. Empty: 10s.
	MinHealthy string `query:"minHealthy"`
}

// Join returns a later change of the same instances, with the items of c before its own.
func (c DrainChange) Join(later DrainChange) DrainChange {
	later.Items, later.Instances = append(append([]InstanceName{}, c.Items...), later.Items...), c.Instances+later.Instances
	later.Redacted = later.Redacted || c.Redacted
	return later
}

// UndrainResult is the answer to the end of a drain. Only a request with a wait sets the further fields.
type UndrainResult struct {
	DrainChange
	Complete  bool       `json:"complete,omitempty"`
	Obstacles []Obstacle `json:"obstacles,omitempty"` // a lasting one is evidence against a process
	// Verified says what a complete wait has seen.
	Verified        string   `json:"verified,omitempty"`
	VerifiedMessage *Message `json:"verifiedMessage,omitempty"`
}

// Failed reports whether a wait has found evidence against a process, so that further waiting does not help.
func (r *UndrainResult) Failed() bool {
	return slices.ContainsFunc(r.Obstacles, func(o Obstacle) bool { return o.Lasting })
}

// InstanceName names an instance.
type InstanceName struct {
	ServiceName
	Address string `json:"address"`
	Cluster string `json:"cluster"`
	// Gone is set by a drain that stored nothing, because the instance is no longer registered.
	Gone bool `json:"gone,omitempty"`
	// Kept is set by a drain with [DrainQuery].Keep if the instance was drained already.
	Kept bool `json:"kept,omitempty"`
	// Disabled is set at the end of a drain if an override or the client still disables the instance.
	Disabled bool `json:"disabled,omitempty"`
	// CopiedFrom has the addresses of the registry of a copy, if they are known.
	CopiedFrom string `json:"copiedFrom,omitempty"`
}

// DrainChange lists the instances that were drained, or whose drain was ended.
type DrainChange struct {
	Instances int            `json:"instances"` // the number of items
	Items     []InstanceName `json:"items"`
	// LeftOut is set if the address also has instances in services that the caller may read, but not write.
	LeftOut bool `json:"leftOut"`
	DryRun  bool `json:"dryRun,omitempty"`
	// Redacted is set if the caller may write, but not read, the service of a selected instance. Items then has such an
	// instance only if the request names its service, IP address and port, and the counts of [Holders] are 0.
	Redacted bool `json:"redacted,omitempty"`
	// OtherNamespaces were left out by a request with a namespace and no service, though the address has instances
	// there that the caller may read.
	OtherNamespaces []string `json:"otherNamespaces,omitempty"`
}

// DrainResult is the answer to a drain. The instances are drained also if it is not complete.
type DrainResult struct {
	DrainChange
	Holders
	// Emptied are the services that have no instance in traffic now. Some SDKs acknowledge an empty list
	// and keep using the former one.
	Emptied []ServiceName `json:"emptied,omitempty"`
	TookMs  int64         `json:"tookMs"`
	// Copies are the selected instances that were not drained, because they are registered at another registry. The
	// drain is then not complete.
	Copies []InstanceName `json:"copies,omitempty"`
	// Last are the selected instances that were not drained, because callers need them: each is their last working
	// one, or keeps their service above its protection threshold. The drain is then not complete.
	Last []InstanceName `json:"last,omitempty"`
	// Continue resumes the wait in POST /rollcall/v1/holders/wait. It is absent from a redacted answer.
	Continue string `json:"continue,omitempty"`
}
