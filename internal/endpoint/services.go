//nolint:gochecknoglobals // the declarations are immutable
package endpoint

import "rollcall/api"

// Namespaces.
var (
	ListNamespaces  = Endpoint[api.Page, None, api.List[api.Namespace]]{Method: "GET", Path: "namespaces"}
	CreateNamespace = Endpoint[api.NamespaceQuery, api.NamespaceChange, api.Namespace]{Method: "POST", Path: "namespaces"}
	ChangeNamespace = Endpoint[api.NamespaceQuery, api.NamespaceChange, api.Namespace]{Method: "PATCH", Path: "namespaces"}
	DeleteNamespace = Endpoint[api.NamespaceQuery, None, None]{Method: "DELETE", Path: "namespaces"}
)

// Services and their health checks.
var (
	ListServices     = Endpoint[api.ServicesQuery, None, api.ServiceList]{Method: "GET", Path: "services"}
	GetService       = Endpoint[api.ServiceName, None, api.Service]{Method: "GET", Path: "service"}
	ChangeService    = Endpoint[api.ServiceName, api.ServiceChange, api.Service]{Method: "PATCH", Path: "service"}
	DeleteService    = Endpoint[api.ServiceName, None, None]{Method: "DELETE", Path: "service"}
	GetCheckSettings = Endpoint[api.ClusterName, None, api.List[api.CheckSettings]]{
		Method: "GET", Path: "checks/settings",
	}
	ChangeCheckSettings = Endpoint[api.CheckTarget, api.CheckChange, api.CheckSettings]{
		Method: "PATCH", Path: "checks/settings",
	}
	Probe = Endpoint[api.InstanceFilter, None, api.List[api.Probe]]{
		Method: "POST", Path: "checks/probe", Timeout: bulkTimeout,
	}
)

// Instances.
var (
	ListInstances   = Endpoint[api.InstanceQuery, None, api.List[api.Instance]]{Method: "GET", Path: "instances"}
	AddInstance     = Endpoint[api.ServiceName, api.Registration, api.InstanceResult]{Method: "POST", Path: "instances"}
	ChangeInstances = Endpoint[api.InstanceTarget, api.InstanceChange, api.InstanceResults]{
		Method: "PATCH", Path: "instances", Timeout: bulkTimeout,
	}
	ApplySteps = Endpoint[None, api.InstanceSteps, api.InstanceResults]{
		Method: "POST", Path: "instances/steps", Timeout: bulkTimeout,
	}
	RemoveInstances = Endpoint[api.InstanceTarget, None, api.InstanceResults]{
		Method: "DELETE", Path: "instances", Timeout: bulkTimeout,
	}
	ListOverrides    = Endpoint[api.ServiceName, None, api.List[api.AddressOverride]]{Method: "GET", Path: "overrides"}
	ReplaceOverride  = Endpoint[api.ServiceName, api.AddressOverride, None]{Method: "PUT", Path: "overrides"}
	DrainInstances   = Endpoint[api.DrainQuery, None, api.DrainResult]{Method: "POST", Path: "instances/drain"}
	UndrainInstances = Endpoint[api.UndrainQuery, None, api.UndrainResult]{Method: "DELETE", Path: "instances/drain"}
)

// Clients of services.
var (
	ListSubscribers = Endpoint[api.SubscribersQuery, None, api.List[api.Subscriber]]{Method: "GET", Path: "subscribers"}
	GetHolders      = Endpoint[api.HoldersQuery, None, api.Holders]{Method: "GET", Path: "holders"}
	WaitForHolders  = Endpoint[api.HoldersQuery, api.Wait, api.HoldersProgress]{Method: "POST", Path: "holders/wait"}
	GetGraph        = Endpoint[api.GraphQuery, None, api.Graph]{Method: "GET", Path: "graph"}
	ListClients     = Endpoint[api.ClientsQuery, None, api.List[api.Client]]{Method: "GET", Path: "clients"}
	ListAgents      = Endpoint[api.AgentsQuery, None, api.List[api.Agent]]{Method: "GET", Path: "clients/agents"}
	GetClient       = Endpoint[api.ClientQuery, None, api.ClientDetails]{Method: "GET", Path: "client"}
)

// The migration from Nacos.
var (
	GetLimits       = Endpoint[None, None, api.Limits]{Method: "GET", Path: "limits"}
	GetBaseline     = Endpoint[api.BaselineQuery, None, api.Baseline]{Method: "GET", Path: "baseline"}
	ReplaceBaseline = Endpoint[api.BaselineQuery, api.Baseline, None]{Method: "PUT", Path: "baseline"}
)
