package webhook

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"time"

	"rollcall/api"
)

// The types of notices. Receivers of Standard Webhooks see them.
const (
	typeConfig   = "config.changed"
	typeOperator = "operator.acted"
	typeProposed = "proposal.created"
	typeDecided  = "proposal.decided"
	typeStarted  = "problem.started"
	typeEnded    = "problem.ended"
	typeGap      = "gap"
	typeTest     = "test"
)

// notice is one thing that a receiver is told. Bookmarks store it.
type notice struct {
	ID   string    `json:"id"`
	Type string    `json:"type"`
	Time time.Time `json:"time"`
	Data data      `json:"data"`
}

func (n *notice) isProposal() bool { return n.Type == typeProposed || n.Type == typeDecided }

// data is the object of that name in a Standard Webhook. Fields are added, never removed or renamed.
type data struct {
	Text      string `json:"text"`
	Cluster   string `json:"cluster,omitempty"`
	URL       string `json:"url,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	Group     string `json:"group,omitempty"`
	Service   string `json:"service,omitempty"`
	DataID    string `json:"dataId,omitempty"`
	Node      string `json:"node,omitempty"`

	Actor   string `json:"actor,omitempty"`
	Action  string `json:"action,omitempty"`
	Kind    string `json:"kind,omitempty"`
	Name    string `json:"name,omitempty"`
	Version int64  `json:"version,omitempty"`
	Release string `json:"release,omitempty"`
	Rollout string `json:"rollout,omitempty"` // started, widened, finished or withdrawn
	Note    string `json:"note,omitempty"`

	Proposal  string `json:"proposal,omitempty"`
	Author    string `json:"author,omitempty"` // of the proposal
	Approvers string `json:"approvers,omitempty"`
	Changes   int64  `json:"changes,omitempty"`
	Emergency bool   `json:"emergency,omitempty"`

	Code          api.ProblemCode `json:"code,omitempty"`
	Severity      api.Severity    `json:"severity,omitempty"`
	Since         time.Time       `json:"since,omitzero"` // the start of a problem or a gap
	ChangedBefore []string        `json:"changedBefore,omitempty"`
	Fix           string          `json:"fix,omitempty"`
	PreviousCode  api.ProblemCode `json:"previousCode,omitempty"` // of an incident that was announced before
	Reason        string          `json:"reason,omitempty"`       // of the end of a problem, a gap or a decision
}

// idOf derives the ID of a notice that is no entry of the audit.
func idOf(parts ...any) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendln(nil, parts...)))
}

// page returns the page of the console for a notice, below its address.
func (n *notice) page() string {
	d := &n.Data
	query := url.Values{"ns": {d.Namespace}, "group": {d.Group}}
	switch {
	case n.isProposal():
		return "#/proposals/" + url.PathEscape(d.Proposal)
	case d.DataID != "":
		query.Set("id", d.DataID)
		return "#/configuration?" + query.Encode()
	case d.Service != "":
		query.Set("name", d.Service)
		return "#/service?" + query.Encode()
	}
	return ""
}
