package problem

import (
	"log/slog"
	"time"
)

// replaceTime is how long a tool may take to replace files that belong together.
const replaceTime = 3 * time.Second

const fixRenew = "renew the files of --tls-cert and --tls-key; no restart is needed"

// The files that the settings of a node name.
var (
	CertificateUnread = define(Kind{
		Name: "certificate-unread", Code: "reload-failed", Delay: replaceTime,
		Log: "the certificate stays as it was", Level: slog.LevelError,
		Text: "{nodes} cannot use the files of --tls-cert and --tls-key, and would fail after a restart",
		Fix:  "correct the files; the previous certificate stays in use until then[ ({detail})]",
	})
	ClientCAUnread = define(Kind{
		Name: "client-ca-unread", Code: "reload-failed", Delay: replaceTime,
		Log: "the CAs of client certificates stay as they were", Level: slog.LevelError,
		Text: "{nodes} cannot use the file of --tls-client-ca, and would fail after a restart",
		Fix:  "correct the file; the previous CAs stay in use until then[ ({detail})]",
	})
	AuditUnopened = define(Kind{
		Name: "audit-unopened", Code: "reload-failed", Delay: replaceTime,
		Log: "the audit log stays in its previous file", Level: slog.LevelError,
		Text: "{nodes} cannot open the file of --audit-log, and would not start again[: {detail}]",
		Fix:  "let the node write that file; entries go to the previous one until then",
	})
	SettingsUnread = define(Kind{
		Name: "settings-unread", Code: "reload-failed", Delay: replaceTime,
		Log: "the settings file is not valid", Level: slog.LevelError,
		Text: "{nodes} would not start again with the settings in {subject}",
		Fix:  "correct the file; the log of the node and `rollcall settings validate` show the cause",
	})
	GRPCBlocked = define(Kind{
		Name: "grpc-blocked", Code: "port-blocked", Delay: 25 * time.Second, // three tests
		Unless: []string{"port-closed", "node-not-ready"},
		Log:    "the gRPC port of a peer does not answer",
		Text:   "{peer} answers {nodes} at its HTTP port, but not at its gRPC port {address}, which Nacos 2.x and 3.x clients need",
		Fix:    "open {address} in the firewall, for the same sources as the HTTP port",
	})
	// ProvidersUnread shows no detail, because the error can quote a password from the file.
	ProvidersUnread = define(Kind{
		Name: "providers-unread", Code: "reload-failed", Delay: replaceTime,
		Log: "the files of the identity providers are not valid", Level: slog.LevelError,
		Text: "{nodes} cannot use --providers-file or a file that it names, and would not start again",
		Fix:  "correct the file; the log of the node and `rollcall settings validate` show the cause",
	})
	WebhooksUnread = define(Kind{
		Name: "webhooks-unread", Code: "reload-failed", Delay: replaceTime,
		Log: "the webhooks stay as they were", Level: slog.LevelError,
		Text: "{nodes} cannot use --webhooks-file or a file that it names, and would not start again",
		Fix:  "correct the file; the previous webhooks stay in use until then[ ({detail})]",
	})
	WebhooksDiffer = define(Kind{
		Name: "webhooks-differ", Code: "webhooks-differ", Delay: 30 * time.Second, // to copy a file to each node
		Log:  "the nodes have different webhooks",
		Text: "the webhook {subject} is not the same on all nodes[: {detail}]",
		Fix:  "give all nodes the same --webhooks-file, URLs and secrets; until then, messages depend on which node leads",
	})
	WebhookSelectsNothing = define(Kind{
		Name: "webhook-selects-nothing", Code: "webhook-failing", Log: "a webhook selects a namespace that cannot exist",
		Text: "the webhook {subject} selects a namespace that cannot exist[: {detail}]",
		Fix:  "correct --webhooks-file on {nodes}",
	})
	WebhookFailing = define(Kind{
		Name: "webhook-failing", Code: "webhook-failing", Log: "a webhook keeps failing",
		Text: "the webhook {subject} has been failing for over five minutes[: {detail}]",
		Fix:  "repair the receiver or correct its URL, and then run `rollcall webhook test {subject}`, which resumes the deliveries",
	})
	CertificateInvalid = define(Kind{
		Name: "certificate-invalid", Code: "certificate", Log: "clients refuse the certificate",
		TextCode: "node.certificate", Text: "{node} has a certificate that clients refuse[: {detail}]",
		FixCode: "fix.renew-certificate", Fix: fixRenew,
	})
	CertificateExpiring = define(Kind{
		Name: "certificate-expiring", Code: "certificate", Log: "the certificate expires soon",
		Text:    "the certificate of {nodes} expires at {expires:clock}",
		FixCode: "fix.renew-certificate", Fix: fixRenew,
	})
	CAPrepared = define(Kind{
		Name: "ca-prepared", Code: "certificate", Notice: true, Log: "a rotation of the CA has started",
		Text: "a rotation of the CA is in progress, and the nodes still use the old CA",
		Fix:  "give all clients the output of `rollcall ca`, and then run `rollcall ca rotate --switch`",
	})
	CASwitched = define(Kind{
		Name: "ca-switched", Code: "certificate", Notice: true, Log: "the node uses the new CA",
		Text: "the nodes use the new CA, and the old one is not dropped yet",
		Fix:  "run `rollcall ca rotate --drop`, and then give all clients the output of `rollcall ca`",
	})
	BackupFailed = define(Kind{
		Name: "backup-failed", Code: "backup-old", Log: "the daily backup has failed", Level: slog.LevelError,
		Ended: "the directory of the backups works again",
		Text:  "the daily backup of {nodes} fails[: {detail}]",
		Fix: "make sure that {subject} exists on {nodes}, has free space, and belongs to the node's user; if it is " +
			"read-only under systemd, list it in ReadWritePaths and restart the node",
	})
	BackupOverdue = define(Kind{
		Name: "backup-overdue", Code: "backup-old", Delay: time.Minute, // for the start of a cluster, or a large snapshot
		Unless: []string{"no-quorum", "no-leader", "data-lost", "undecryptable"},
		Log:    "the daily backup is overdue", Level: slog.LevelError,
		Text: "the daily backup of {nodes} is overdue[: {detail}]",
		Fix:  "repair the other problems of `rollcall status`, or the volume of {subject}; the node keeps trying",
	})
	BackupSpace = define(Kind{
		Name: "backup-space", Code: "backup-old", Log: "the disk has no space for more backups",
		Text: "{nodes} removes backups early, because its disk has {free} MB of free space, and another backup needs {needed}",
		Fix:  "free space on the disk of {subject}, enlarge it, or set --backup-dir to a directory on another disk",
	})
	ConfigsLost = define(Kind{
		Name: "configurations-lost", Code: "configurations-lost", Level: slog.LevelError,
		Log: "this cluster may have lost its configurations: clients are told to retry",
		Text: "this cluster may have lost its configurations, such as {name}; " +
			"clients are told to retry, so that they keep their copies",
		Fix: "restore a backup with `rollcall snapshot restore`; or import your configurations, or publish the first one",
	})
	AuditLost = define(Kind{
		Name: "audit-lost", Code: "audit-log",
		Log: "entries of the audit log are lost until it can be written again", Level: slog.LevelError,
		TextCode: "node.audit-log", Text: "{node} loses entries of its audit log[: {detail}]",
		FixCode: "fix.free-audit-log",
		Fix:     "free space for the file of --audit-log; the next written entry ends this warning",
	})
)

// The settings of a node. They last until its restart.
var (
	Standalone = define(Kind{
		Name: "standalone", Code: "standalone", Log: "no cluster", Level: slog.LevelError,
		Text: "{nodes} runs alone, although its environment asks for a cluster",
		Fix:  "{advice}",
	})
	SettingDoubtful = define(Kind{
		Name: "setting-doubtful", Code: "setting", Log: "doubtful setting",
		Text: "a setting of {nodes} is doubtful", Fix: "{advice}",
	})
	NacosVariable = define(Kind{
		Name: "nacos-variable", Code: "setting", Log: "variable of the Nacos image",
		Text: "a variable of the Nacos image is set on {nodes}", Fix: "{advice}",
	})
)

// The ports for clients.
var (
	HTTPEnded = define(Kind{
		Name: "http-ended", Code: "port-closed", Log: "HTTP server ended", Level: slog.LevelError,
		Text: "{nodes} stopped accepting HTTP connections[: {detail}]", Fix: "restart {nodes}",
	})
	GRPCEnded = define(Kind{
		Name: "grpc-ended", Code: "port-closed", Log: "gRPC server ended", Level: slog.LevelError,
		Text: "{nodes} stopped accepting gRPC connections[: {detail}]", Fix: "restart {nodes}",
	})
	DNSPortClosed = define(Kind{
		Name: "dns-port-closed", Code: "port-closed",
		Log: "cannot open the UDP port of DNS; retrying", Level: slog.LevelError,
		Text: "{nodes} cannot open the UDP port of DNS[: {detail}]",
		Fix:  "free the port; the node keeps trying",
	})
	CallersRefused = define(Kind{
		Name: "callers-refused", Code: "callers-refused", Log: "refused",
		Text: "{nodes} refused callers in the last 15 minutes[: {reason}]",
		Fix:  "if they are your clients, find their addresses in the log; `rollcall auth report` lists those with wrong or missing credentials",
	})
)

const fixDNSNamespace = "correct or remove the id in --dns-namespaces, or register a service there; " +
	"`rollcall namespace list` shows the ids"

// DNS names that fail, and are probably meant to work.
var (
	DNSClash = define(Kind{
		Name: "dns-clash", Code: "dns-name",
		Log:      "two services have the same DNS name, which fails while both have instances; rename one",
		TextCode: "service.dns-name", Text: "its DNS name fails, because {other} has the same one",
		FixCode: "fix.rename-service",
		Fix:     "rename one of the services, or deregister its instances; `{command}` shows them",
	})
	DNSUnused = define(Kind{
		Name: "dns-unused", Code: "dns-namespace", Delay: 10 * time.Minute, // it may be empty at first
		Log:      "DNS serves a namespace without services",
		TextCode: "dns.unused", Text: "--dns-namespaces has {namespace}, which has had no service since the start",
		FixCode: "fix.correct-dns", Fix: fixDNSNamespace,
	})
	DNSMisspelled = define(Kind{
		Name: "dns-misspelled", Code: "dns-namespace", Log: DNSUnused.Log,
		TextCode: "dns.misspelled",
		Text:     "--dns-namespaces has {namespace}, which has had no service; {similar} differs only in letter case",
		FixCode:  "fix.correct-dns", Fix: fixDNSNamespace,
	})
)

const fixTestProvider = "run `rollcall auth test {provider}` at that node to see the cause; for LDAP, add the name of a user"

// Identity providers. Their errors can quote a response, so only the log has them.
var (
	ProviderDown = define(Kind{
		Name: "provider-down", Code: "provider-down",
		Log: "cannot use an identity provider", Ended: "an identity provider is available again",
		TextCode: "providers.down", Text: "the last contact of {node} with the identity provider {provider} has failed",
		FixCode: "fix.test-provider", Fix: fixTestProvider,
	})
	LDAPServerDown = define(Kind{
		Name: "ldap-server-down", Code: "provider-down", Delay: time.Minute, // longer than one retry
		Log:     "cannot use an LDAP server",
		Text:    "{nodes} cannot use the server {subject} of the identity provider {provider}; logins use another one",
		FixCode: "fix.test-provider", Fix: fixTestProvider,
	})
	// UserInfoFailed is a notice, because bindings of subjects need no groups.
	UserInfoFailed = define(Kind{
		Name: "userinfo-failed", Code: "provider-down", Notice: true,
		Log:     "userinfo of an identity provider has failed, so a login has no groups",
		Text:    "logins at {nodes} have no groups, because userinfo of the identity provider {provider} fails",
		FixCode: "fix.test-provider", Fix: fixTestProvider,
	})
	ProviderLoginFailed = define(Kind{
		Name: "provider-login-failed", Code: "callers-refused", Log: "a login at an identity provider has failed",
		Text:    "{nodes} refused a login at the identity provider {provider} in the last 15 minutes",
		FixCode: "fix.test-provider", Fix: fixTestProvider,
	})
)

const fixFiles = "raise the limit on {nodes} (LimitNOFILE with systemd), or find the clients with `rollcall clients`"

// The limit of open files, which also counts connections.
var (
	FilesScarce = define(Kind{
		Name: "files-scarce", Code: "overloaded", Log: "80% of the limit of open files are used",
		Text: "{open} of {limit} open files are used on {nodes}", Fix: fixFiles,
	})
	FilesExhausted = define(Kind{
		Name: "files-exhausted", Code: "port-closed", Log: "the limit of open files is reached", Level: slog.LevelError,
		Text: "the limit of {limit} open files is reached on {nodes}, so new connections fail", Fix: fixFiles,
	})
)

// Writes of a node in the background.
var (
	EventsUnwritten = fileWrite(Kind{
		Name: "events-unwritten", Text: "{nodes} cannot store events, so a restart loses them[: {detail}]",
		Log: "events are kept only in memory until they can be written again", Ended: "events are written again",
	})
	ProviderKeysUnwritten = fileWrite(Kind{
		Name: "provider-keys-unwritten", Log: "cannot store the keys of an identity provider",
		Text: "{nodes} cannot store the keys of the identity provider {provider}[: {detail}]",
	})
	HistoryUnwritten = fileWrite(Kind{
		Name: "history-unwritten", Log: "save the history of services",
		Text: "{nodes} cannot store the history of services[: {detail}]",
	})
	OutagesUnwritten = recordWrite(Kind{
		Name: "outages-unwritten", Log: "store outages",
		Text: "{nodes} cannot store which services have lost their instances[: {detail}]",
	})
	KeysUnrenewed = recordWrite(Kind{
		Name: "keys-unrenewed", Log: "renew the keys",
		Text: "{nodes} cannot renew the stored keys, or encrypt them with a new secret[: {detail}]",
	})
)

// fileWrite defines a failed write to the data directory.
func fileWrite(k Kind) *Kind {
	k.Code, k.Unless = "write-failed", []string{"node-read-only"}
	k.FixCode, k.Fix = "fix.condition.file-write", "check the free space and the permissions of --data-dir on {nodes}"
	return define(k)
}

// recordWrite defines a failed write through Raft, with the code write-failed. Its delay outlasts elections and a
// backlog. It is hidden while the cluster accepts no writes at all.
func recordWrite(k Kind) *Kind {
	k.Code, k.Delay = "write-failed", 5*time.Minute
	k.Unless = append([]string{"undecryptable", "node-stalled"}, withoutWrites...)
	k.FixCode, k.Fix = "fix.condition.record-write", "check the disk of the leader, and the connection of {nodes} to it"
	return define(k)
}

// HistoryFull is reported while a node follows no further instances that end.
var HistoryFull = define(Kind{
	Name: "history-full", Code: "incomplete", Log: "too many instances have ended without deregistering",
	Text: "{nodes} cannot follow more than {limit} instances that have ended without deregistering, and may miss further losses",
	Fix:  "bring them back, or run `rollcall service dismiss SERVICE` for those that are retired; this ends within an hour",
})
