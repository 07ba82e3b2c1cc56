package settings

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// settingsTopic is a section of the page and of the help. Its keys are patterns of [path.Match], separated by spaces.
type settingsTopic struct{ heading, keys string }

// settingsTopics returns the sections in their order, with the timers at the end. A setting belongs to the first
// that matches, so the last one has those without a topic.
func settingsTopics() []settingsTopic {
	return []settingsTopic{
		{"Node", "node data-dir backup-dir await-restore shutdown-timeout"},
		{"Addresses and ports", "bind advertise port *-port console context-path trusted-proxies client-address-header proxy-protocol"},
		{"Cluster", "join bootstrap-expect replicas-file cluster secret-file insecure-peers leave-on-stop move-rate"},
		{"Authentication and TLS", "auth anonymous* token-ttl providers-file tls*"},
		{"Logs, webhooks and profiles", "log-* audit-log webhooks-file pprof"},
		{"Health checks", "check-*"},
		{"Configurations of applications", "appconfig-*"},
		{"DNS", "dns*"},
		{"Limits", "limit.* metadata-limit max-connections* fuzzy-*"},
		{"Services and overrides", "empty-service-expiry override-expiry keep-overrides"},
		{"Heartbeats and connections", "beat-interval linger move-linger grace idle detect setup-wait"},
		{"Pushes", "cache-time push.*"},
		{"Other settings", "*"},
	}
}

func (t settingsTopic) matches(s Setting) bool {
	return slices.ContainsFunc(strings.Fields(t.keys), func(pattern string) bool {
		ok, _ := path.Match(pattern, s.Key) // an invalid pattern matches nothing
		return ok
	})
}

// Markdown returns the tables of docs/reference/settings.md.
func Markdown() string {
	var b strings.Builder
	rest := All()
	for _, topic := range settingsTopics() {
		if !slices.ContainsFunc(rest, topic.matches) {
			continue
		}
		fmt.Fprintf(&b, "\n## %s\n\n| Flag | Default | Meaning |\n|---|---|---|\n", topic.heading)
		for _, s := range rest {
			if topic.matches(s) {
				b.WriteString(s.markdownRow())
			}
		}
		rest = slices.DeleteFunc(rest, topic.matches)
	}
	return b.String()
}

func (s Setting) markdownRow() string {
	def := fmt.Sprint(s.Default)
	if def != "" {
		def = "`" + def + "`"
	}
	return fmt.Sprintf("| `--%s` | %s | %s |\n", s.flag(), def, s.Doc)
}
