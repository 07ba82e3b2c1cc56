package cli

import (
	"cmp"
	"context"

	"rollcall/api"
	"rollcall/internal/admin"
	"rollcall/internal/config/approval"
	"rollcall/internal/endpoint"
	"rollcall/naming"
)

// LacksApproval reports whether a server has refused a write because it can only be proposed.
func LacksApproval(err error) bool { return HasCode(err, api.CodeApprovalRequired) }

// Approval has the approval settings of a namespace, for commands that compare without asking the server for a dry run.
type Approval api.Namespace

// ReadApproval returns the settings of a namespace. If the caller cannot list the namespace, the result requires no
// approval, although the server may still refuse a write.
func ReadApproval(ctx context.Context, cl *admin.Client, namespace string) Approval {
	list, _ := cl.All(ctx, endpoint.ListNamespaces, api.Page{}) // the calls that follow report a server that fails
	for _, n := range list.Items {
		if n.ID == cmp.Or(namespace, naming.DefaultNamespace) {
			return Approval(n)
		}
	}
	return Approval{}
}

// RequiredFor reports whether new content for a configuration needs approval.
func (a Approval) RequiredFor(k naming.ServiceKey) bool {
	return a.Approvers != "" && !approval.Exempt(k, a.ApprovalExcept)
}
