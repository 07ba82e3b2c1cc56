package api

// Namespace is a namespace with its usage.
type Namespace struct {
	ID          string `json:"id"` // clients and all other calls use this, not the name
	Name        string `json:"name"`
	Description string `json:"description"`
	// Production is absent for an unmarked namespace. With true, the console highlights the namespace, and asks for its
	// id before a bulk removal. With false, its problems are only notices.
	Production *bool `json:"production,omitempty"`
	// Approvers is the role whose members approve changes of configurations; empty: changes need no approval.
	Approvers string `json:"approvers,omitempty"`
	// ApprovalExcept has the groups whose configurations need no approval, separated by commas.
	ApprovalExcept string `json:"approvalExcept,omitempty"`
	// Created is false for a namespace that exists only because it has services or configurations.
	Created        bool `json:"created"`
	Services       int  `json:"services"` // empty ones included
	Instances      int  `json:"instances"`
	MetadataBytes  int  `json:"metadataBytes"`
	Configurations int  `json:"configurations"`
	MCPServers     int  `json:"mcpServers,omitempty"`
	Agents         int  `json:"agents,omitempty"`
	// Limit names the flag of the limit that the namespace is closest to, such as limit-services.
	// LimitUsed is the used part of it, from 0 to 1. Both are absent without limits or usage.
	Limit     string  `json:"limit,omitempty"`
	LimitUsed float64 `json:"limitUsed,omitempty"`
}

// NamespaceQuery names a namespace by its id.
type NamespaceQuery struct {
	Namespace string `query:"namespace,required"`
}

// NamespaceChange changes a namespace. An absent field stays as it is; the name of a new
// namespace is its id by default. Of the default namespace, the name and the description cannot change.
type NamespaceChange struct {
	Name        *string `json:"name,omitempty"`
	Description *string `json:"description,omitempty"`
	Production  *bool   `json:"production,omitempty"`
	Unmark      bool    `json:"unmark,omitempty"` // remove the production mark; not with Production
	// An empty Approvers turns approval off, and clears ApprovalExcept.
	Approvers      *string `json:"approvers,omitempty"`
	ApprovalExcept *string `json:"approvalExcept,omitempty"`
}
