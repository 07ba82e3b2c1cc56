package adminapi

import (
	"cmp"
	"slices"

	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/proposal"
)

func proposalRoutes() []route {
	return []route{
		call(endpoint.ListProposals, access.LoggedIn,
			"Proposals that the caller has made or may read; namespace=* lists all namespaces", listProposals),
		call(endpoint.GetProposal, access.LoggedIn,
			"A proposal with a page of its changes and their whole diffs", reviewProposal),
		call(endpoint.ApproveProposal, access.WriteConfig,
			"Approve a proposal, and publish its changes", approveProposal),
		call(endpoint.RejectProposal, access.WriteConfig, "Reject a proposal, or withdraw it", rejectProposal),
	}
}

// account returns the caller with the permissions that it really has, also on a node that only observes them.
func (q *request) account() proposal.Caller {
	caller, session := q.Caller(), q.Backend.Accounts.Session(q.Caller())
	c := proposal.Caller{
		Name: caller.Name, ID: caller.Name, Local: caller.Name != account.OperatorName,
		Roles: session.Roles, Admin: slices.Contains(session.Roles, account.RoleAdmin),
		MayRead:  func(k naming.ServiceKey) bool { return caller.May(access.ReadConfig, k) },
		MayWrite: func(k naming.ServiceKey) bool { return caller.May(access.WriteConfig, k) },
	}
	if id := session.Identity; id != nil { // its name can change
		c.ID, c.Local = id.Provider+"/"+cmp.Or(id.ID, id.Subject), false
	}
	return c
}

// propose stores the versions that a write has collected; see [proposal.Store.Propose].
func (q *request) propose(w appconfig.Write) (string, error) {
	return q.Backend.Proposals.Propose(q.Context(), q.account(), w)
}

func listProposals(q *request, query api.ProposalsQuery, _ none) (list api.List[api.Proposal], _ error) {
	query.Namespace = cmp.Or(query.Namespace, naming.DefaultNamespace)
	if query.Namespace != api.AllNamespaces {
		if err := naming.CheckNamespace(query.Namespace); err != nil {
			return list, err
		}
	}
	return q.Backend.Proposals.List(q.Context(), q.account(), query)
}

func reviewProposal(q *request, query api.ProposalQuery, _ none) (api.ProposalReview, error) {
	return q.Backend.Proposals.Review(q.Context(), q.account(), query)
}

// approveProposal and rejectProposal read the account within their decision: the caller may just have lost the role.
func approveProposal(q *request, name api.ProposalName, body api.ProposalApproval) (api.ProposalReview, error) {
	q.allowTimeForImport()
	steps, err := q.newRollout(body.RolloutOptions, false)
	if err != nil {
		return api.ProposalReview{}, err
	}
	asked := proposal.Approval{Emergency: body.Emergency, Rollout: steps.ForWrite()}
	return q.Backend.Proposals.Approve(q.Context(), q.account(), name.ID, asked)
}

func rejectProposal(q *request, name api.ProposalName, body api.ProposalRejection) (api.ProposalReview, error) {
	return q.Backend.Proposals.Reject(q.Context(), q.account(), name.ID, body.Reason)
}
