package settings

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// settingsExample is the file that the page shows.
const settingsExample = `node: n1
data-dir: ~/rollcall
bind: 127.0.0.1
secret-file: ~/rollcall-secret
bootstrap-expect: 3
join: [127.0.0.1:7847, 127.0.0.2:7847, 127.0.0.3:7847]
grace: 45s
push:
  cpu: 50   # or in one line, push.cpu: 50
`

// settingsIntroduction has ´ for each backtick.
const settingsIntroduction = `# Configuration

Write the settings of a node into a YAML file, such as ´node.yaml´:

<!-- test: save node.yaml -->
´´´yaml
` + settingsExample + `´´´

This is the first of three nodes. Make the secret of the cluster, check the file, and start the node:

´´´console
$ rollcall secret new --file ~/rollcall-secret
$ rollcall config validate --config node.yaml
ok
´´´

<!-- test: background -->
´´´sh
rollcall server --config node.yaml
´´´

<!-- test: run await curl -fsS 127.0.0.1:8848/livez -->

Flags override environment variables, which override the file of ´--config´ (or ´ROLLCALL_CONFIG´).
An unknown key or variable is an error. [upgrade.md](upgrade.md#replace-deprecated-settings) lists the deprecated settings.

´config validate´ checks the values, the address of ´bind´, the secret, the certificate with its key, and that
´data-dir´ and ´audit-log´ can be written. While ´data-dir´ is empty, it warns of an ´appconfig-seed´ that does not
exist. Run it on the machine and as the user of the node. It neither takes the node's ports nor opens its stored
data, so the node may be running.

## Values

A value means the same in the file, in a variable and in a flag. The flags of the other commands have the same
kinds. Everything but a path must be UTF-8. A wrong value exits with 2 if a flag causes it, and otherwise with 1.

| kind | how to write it |
|---|---|
| duration | with its unit: ´500ms´, ´10s´, ´1h30m´, ´1d´ (24 hours), ´2w´ |
| number | ´5000´ or ´5_000´; ´5.000´, ´5,000´ and ´010´ are refused as ambiguous |
| size | a number in the unit of the setting, or with ´KB´, ´MB´ or ´GB´; 1 KB is 1024 bytes |
| boolean | ´true´, ´yes´, ´on´, ´1´, or ´false´, ´no´, ´off´, ´0´; as a flag ´--leave-on-stop´ or ´--leave-on-stop=no´ |
| word, such as ´enforce´ | in any letter case |
| list | ´a,b´ with ASCII commas, a YAML sequence, or a repeated flag; it replaces the list of a weaker source |
| path | a leading ´~/´ is the home directory; a relative path begins in the working directory; variables such as ´$HOME´ are not replaced |
| listen address | ´host:port´, or ´:port´ for the address of ´bind´ |

Of any other repeated flag the last one applies. An empty variable is unset, and so is a key without a value or with a
lone ´~´. To clear a text, a path or a list, write ´key: ""´ or ´--key=´.

The paths ´on´, ´off´, ´yes´, ´no´, ´true´, ´false´ and ´none´ are refused unless such a file exists: write ´./off´ to create one.

A duration without a unit is accepted only as nanoseconds, in whole milliseconds from 100 ms on. A number that looks like
days in milliseconds, such as ´2592000000´, is refused.

## Files

Settings, secrets, certificates and keys may be UTF-8, or UTF-16 or UTF-32 with a byte order mark, with the line ends of
any system. Other encodings, such as GBK, are refused, except in the comments of secrets and PEM files. A file of settings
has one YAML document. The key of a certificate must not have a passphrase.

## All settings

´rollcall config defaults´ prints them in a terminal. With ´--markdown´ it generates this page.
`

// settingsTopic is a section of the page. Its keys are patterns of [path.Match], separated by blanks.
type settingsTopic struct{ heading, keys string }

// settingsTopics returns the sections in their order. A setting belongs to the first that matches, so
// the last one has those without a topic.
func settingsTopics() []settingsTopic {
	return []settingsTopic{
		{"Node", "node data-dir shutdown-timeout"},
		{"Addresses and ports", "bind advertise port *-port console context-path trusted-proxies client-address-header proxy-protocol"},
		{"Cluster", "join bootstrap-expect cluster secret-file insecure-peers leave-on-stop move-rate"},
		{"Authentication and TLS", "auth anonymous* token-ttl tls*"},
		{"Logs and profiles", "log-* audit-log pprof"},
		{"Heartbeats and connections", "beat-interval linger move-linger grace idle detect setup-wait"},
		{"Services and overrides", "empty-service-expiry override-expiry keep-overrides"},
		{"Pushes", "cache-time push.*"},
		{"Health checks", "check-*"},
		{"Configurations of applications", "appconfig-*"},
		{"DNS", "dns*"},
		{"Limits", "limit.* metadata-limit max-connections* fuzzy-*"},
		{"Other settings", "*"},
	}
}

func (t settingsTopic) matches(s Setting) bool {
	return slices.ContainsFunc(strings.Fields(t.keys), func(pattern string) bool {
		ok, _ := path.Match(pattern, s.Key) // an invalid pattern matches nothing
		return ok
	})
}

// Markdown returns docs/reference/settings.md.
func Markdown() string {
	var b strings.Builder
	b.WriteString(strings.ReplaceAll(settingsIntroduction, "´", "`"))
	rest := All()
	for _, topic := range settingsTopics() {
		if !slices.ContainsFunc(rest, topic.matches) {
			continue
		}
		fmt.Fprintf(&b, "\n### %s\n\n| YAML key | flag | environment | default | meaning |\n|---|---|---|---|---|\n", topic.heading)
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
	return fmt.Sprintf("| `%s` | `--%s` | `%s` | %s | %s |\n", s.Key, s.flag(), s.Env(), def, s.Doc)
}
