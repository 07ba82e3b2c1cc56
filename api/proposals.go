package api

import "time"

// The states of a [Proposal].
const (
	ProposalOpen     = "open"
	ProposalApproved = "approved" // see [Proposal.Written]
	ProposalRejected = "rejected" // or withdrawn by its author
)

// Proposal is a set of changes of configurations that needs the approval of a second person. It cannot be edited.
// A write with the option Propose creates it; see [ConfigWrite] and [ImportOptions].
type Proposal struct {
	ID        string    `json:"id"`
	Namespace string    `json:"namespace"`
	State     string    `json:"state"`
	Author    string    `json:"author"`
	Note      string    `json:"note"`
	Created   time.Time `json:"created"`
	Expires   time.Time `json:"expires"`   // when it is deleted, whatever its state
	Approvers string    `json:"approvers"` // the role whose members may approve it

	Size    int      `json:"size"`    // the number of changes
	DataIDs []string `json:"dataIds"` // of the first three
	// Written is the number of changes that are published. If an approval was interrupted, it is less than Size, and
	// another approval writes the rest.
	Written int `json:"written"`
	// Outdated means that a configuration which is still to be written has a new version, so that an approval fails.
	Outdated bool `json:"outdated,omitempty"`
	// Batch is the ID by which [UndoQuery] undoes the written changes of an import, a clone, a bulk removal or an undo.
	Batch string `json:"batch,omitempty"`

	// A proposal has both decisions if it was rejected after an interrupted approval.
	Approved *Decision `json:"approved,omitempty"`
	Rejected *Decision `json:"rejected,omitempty"`

	// The last three fields describe the caller.
	Own        bool `json:"own,omitempty"`        // is the author, and can approve only in an emergency
	MayApprove bool `json:"mayApprove,omitempty"` // has the role and the permissions, and there is something to write
	MayReject  bool `json:"mayReject,omitempty"`
}

// Decision is the approval or the rejection of a [Proposal].
type Decision struct {
	By     string    `json:"by"`
	Time   time.Time `json:"time"`
	Reason string    `json:"reason,omitempty"` // an approval has one only in an emergency
}

// Approval identifies the proposal that has written a version. The user of that version is the proposal's author.
type Approval struct {
	Proposal  string `json:"proposal"`
	Approver  string `json:"approver"`
	Emergency string `json:"emergency,omitempty"` // the reason of an author who has approved their own proposal
}

// ProposalsQuery is the query of GET /rollcall/v1/proposals. The list has the newest first.
type ProposalsQuery struct {
	Namespace string `query:"namespace"` // empty: the default one; or AllNamespaces
	// State selects by state; empty: all. ProposalOpen includes those whose approval was interrupted.
	State string `query:"state"`
	// Waiting selects the proposals of other authors that the caller can approve now.
	Waiting bool `query:"waiting"`
	// DataID selects the proposals that change one configuration; empty: all.
	DataID string `query:"dataId"`
	Group  string `query:"group"` // of DataID; empty: the default one
	Page
}

// ProposalQuery is the query of GET /rollcall/v1/proposal. A page of changes also ends after a few megabytes.
type ProposalQuery struct {
	ID       string `query:"id,required"`
	Contents bool   `query:"contents"` // fill [ProposedChange.Content] and [ProposedChange.Previous]
	// ShowSecrets leaves the diffs unmasked. That includes secret configurations, because an approver has to read them.
	ShowSecrets bool `query:"showSecrets"`
	Page
}

// ProposalReview is a proposal with a page of its changes, sorted by group and data ID. The answer to a decision has
// all changes, without their diffs and listeners.
type ProposalReview struct {
	Proposal
	Changes List[ProposedChange] `json:"changes"`
	// Repeated is set in the answer to an approval that has found everything written by an earlier one.
	Repeated bool `json:"repeated,omitempty"`
	// Rollout is the ID of the [Rollout] that the approval has begun. If that was withdrawn, the changes are not in
	// effect.
	Rollout string `json:"rollout,omitempty"`
}

// ProposedChange is the version that a proposal adds to one configuration.
type ProposedChange struct {
	ConfigName
	Action  string `json:"action"`            // see [ConfigState]
	Release string `json:"release,omitempty"` // the gray release that it is a version of; empty: the main content
	Origin  int64  `json:"origin,omitempty"`  // the version that it restores or promotes
	// Seen is the version that the diff starts from; 0: there is none. For a gray release that is
	// new or gets another rule, it is the main content, which further clients would leave.
	Seen     int64 `json:"seen,omitempty"`
	Number   int64 `json:"number,omitempty"`   // of the written version; 0: it is not written
	Outdated bool  `json:"outdated,omitempty"` // the configuration has another new version

	// The other fields are absent for an author who may not read the configuration.
	MD5          string     `json:"md5,omitempty"`
	Rule         ConfigRule `json:"rule,omitzero"`
	PreviousRule ConfigRule `json:"previousRule,omitzero"`
	Broken       bool       `json:"broken,omitempty"`    // the content has a syntax error
	Encrypted    bool       `json:"encrypted,omitempty"` // by a client, so that the diff shows nothing readable
	Secret       bool       `json:"secret,omitempty"`    // see [ConfigState]
	// Gray has the other gray releases that were live when the change was proposed; nil: there were none.
	Gray *GrayReleases `json:"gray,omitempty"`
	// Discarded has the changes of others that the author has chosen to discard; nil: there are none.
	Discarded *Conflict `json:"discarded,omitempty"`
	// Listeners counts the clients that would get the change now; nil once there is nothing to approve.
	Listeners *int `json:"listeners,omitempty"`
	// Diff is always whole. Truncated means that the history no longer has the version Seen, so that all lines are new.
	Diff     *ConfigDiff `json:"diff,omitempty"`
	Content  string      `json:"content,omitempty"`
	Previous string      `json:"previous,omitempty"` // the content of the version Seen
}

// ProposalName is the query of POST /rollcall/v1/proposal/approve and /rollcall/v1/proposal/reject.
type ProposalName struct {
	ID string `query:"id,required"`
}

// ProposalApproval is the body of POST /rollcall/v1/proposal/approve.
type ProposalApproval struct {
	Emergency string `json:"emergency,omitempty"` // the reason of an approver who approves their own proposal
	RolloutOptions
}

// ProposalRejection is the body of POST /rollcall/v1/proposal/reject.
type ProposalRejection struct {
	Reason string `json:"reason,omitempty"`
}
