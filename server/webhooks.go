package server

import (
	"rollcall/server/internal/monitor/audit"
	"rollcall/server/internal/monitor/overview"
	"rollcall/server/internal/monitor/webhook"
)

// newWebhooks reads the webhooks of the settings. A node without any still answers the others about them.
func (n *Node) newWebhooks(u *useCases, entries audit.Reader, problems *overview.Latest) (*webhook.Set, error) {
	leads := func() uint64 {
		term, _ := n.persistent.Leads()
		return term
	}
	set, err := webhook.New(n.cfg.WebhooksFile, webhook.Sources{
		Cluster: n.cfg.Cluster, Records: n.persistent, Leads: leads, Audit: entries.View, Problems: problems.Listing,
	}, u.fanout, n.log)
	if err != nil {
		return nil, err
	}
	if n.cfg.WebhooksFile != "" {
		n.files = append(n.files, reloadable{"webhooks", set.Reload})
	}
	return set, nil
}
