package adminapi

import (
	"errors"
	"fmt"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/monitor/webhook"
)

func webhookRoutes() []route {
	return []route{
		call(endpoint.ListWebhooks, access.ReadOperator,
			"Webhooks of this node, with their backlog and last result", listWebhooks),
		call(endpoint.TestWebhook, access.WriteOperator, "Have each node send a test message to a webhook", testWebhook),
	}
}

func listWebhooks(q *request, _, _ none) (api.List[api.Webhook], error) {
	items := q.Backend.Webhooks.List()
	return api.List[api.Webhook]{Items: items, Total: len(items)}, nil
}

func testWebhook(q *request, _ none, test api.WebhookTest) (api.List[api.WebhookResult], error) {
	consistency.AuditUnchanged(q.Context())
	results, err := q.Backend.Webhooks.Test(q.Context(), test.Name)
	if errors.Is(err, webhook.ErrUnknown) {
		err = &api.Error{
			Code: api.CodeNotFound, Text: fmt.Sprintf("there is no webhook %q", naming.Clip(test.Name)),
			Hint: "rollcall webhook list shows those of --webhooks-file",
		}
	}
	return api.List[api.WebhookResult]{Items: results, Total: len(results)}, err
}
