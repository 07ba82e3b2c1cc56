//nolint:gochecknoglobals // the declarations are immutable
package endpoint

import "rollcall/api"

// Problems.
var (
	GetOverview         = Endpoint[None, None, api.Overview]{Method: "GET", Path: "overview"}
	ListProblems        = Endpoint[None, None, api.List[api.Problem]]{Method: "GET", Path: "problems"}
	ListServiceProblems = Endpoint[api.ServiceName, None, api.List[api.Problem]]{Method: "GET", Path: "service/problems"}
	ListConfigProblems  = Endpoint[api.ConfigName, None, api.List[api.Problem]]{Method: "GET", Path: "config/problems"}
	Mute                = Endpoint[None, api.MuteRequest, api.Mute]{Method: "PUT", Path: "mute"}
	DismissOutage       = Endpoint[api.ServiceName, None, None]{Method: "POST", Path: "service/dismiss"}
)

// Diagnosis.
var (
	Explain            = Endpoint[api.ExplainQuery, None, api.Explanations]{Method: "GET", Path: "explain"}
	Search             = Endpoint[api.SearchQuery, None, api.SearchResult]{Method: "GET", Path: "search"}
	GetMap             = Endpoint[api.MapQuery, None, api.Map]{Method: "GET", Path: "map"}
	GetTimeline        = Endpoint[api.TimelineQuery, None, api.Timeline]{Method: "GET", Path: "service/timeline"}
	ListServiceConfigs = Endpoint[api.ServiceName, None, api.List[api.ServiceConfig]]{
		Method: "GET", Path: "service/configs",
	}
	GetActivity = Endpoint[None, None, api.Activity]{Method: "GET", Path: "activity"}
)

// Events, the audit and webhooks.
var (
	ListEvents   = Endpoint[api.EventQuery, None, api.Events]{Method: "GET", Path: "events"}
	Stream       = Endpoint[api.StreamQuery, None, EventStream]{Method: "GET", Path: "stream"}
	ListAudit    = Endpoint[api.AuditQuery, None, api.List[api.AuditLine]]{Method: "GET", Path: "audit"}
	ListWebhooks = Endpoint[None, None, api.List[api.Webhook]]{Method: "GET", Path: "webhooks"}
	TestWebhook  = Endpoint[None, api.WebhookTest, api.List[api.WebhookResult]]{
		Method: "POST", Path: "webhooks/test", Timeout: bulkTimeout,
	}
)
