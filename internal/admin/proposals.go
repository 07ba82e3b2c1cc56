package admin

import (
	"context"

	"rollcall/api"
	"rollcall/internal/endpoint"
)

// ReadProposal returns a proposal with its changes and their diffs, from all pages. The state is that of the last page.
func (c *Client) ReadProposal(ctx context.Context, q api.ProposalQuery) (api.ProposalReview, error) {
	all := api.ProposalReview{Changes: api.List[api.ProposedChange]{Items: []api.ProposedChange{}}}
	read := func(after string) (api.ProposalReview, string, error) {
		q.Page = pageAfter(after, 0, 0)
		page, err := c.Call(ctx, endpoint.GetProposal, q, nil)
		return page, page.Changes.Next, err
	}
	for page, err := range pages("", read) {
		if err != nil {
			return all, err
		}
		all.Proposal = page.Proposal
		appendPage(&all.Changes, page.Changes)
	}
	return all, nil
}

// ApproveProposal approves a proposal, and publishes its changes. It is safe to repeat: it writes only those that are
// not written yet. An outdated or rejected proposal is an [*api.Error] with [api.CodeConflict].
func (c *Client) ApproveProposal(ctx context.Context, id string, a api.ProposalApproval) (api.ProposalReview, error) {
	if err := checkUTF8("emergency", &a.Emergency); err != nil {
		return api.ProposalReview{}, err
	}
	return c.Call(ctx, endpoint.ApproveProposal, api.ProposalName{ID: id}, a)
}

// RejectProposal rejects a proposal, or withdraws it if the caller is its author.
func (c *Client) RejectProposal(ctx context.Context, id string, r api.ProposalRejection) (api.ProposalReview, error) {
	if err := checkUTF8("reason", &r.Reason); err != nil {
		return api.ProposalReview{}, err
	}
	return c.Call(ctx, endpoint.RejectProposal, api.ProposalName{ID: id}, r)
}
