package problem

import "rollcall/api"

const (
	failing  = api.SeverityFailing
	degraded = api.SeverityDegraded
	warning  = api.SeverityWarning
	notice   = api.SeverityNotice
)

// codes is in the order of `rollcall status`. Degraded means that maintenance must stop, and a warning is worth waking
// somebody for. A fault that a caller without permission can cause is a notice.
var codes = []Code{
	{api.ProblemNoQuorum, failing, "no majority of the voters responds; start them, or " +
		"[recover](../operate/backup.md#recover-from-a-lost-majority)"},
	{api.ProblemNoLeader, failing, "no leader is elected"},
	{api.ProblemNoWritableQuorum, failing, "too few voters can write to their logs"},
	{api.ProblemUndecryptable, failing, "a node lacks the secret of stored data"},

	{api.ProblemDeadVoter, degraded, "a node is down or was replaced, and still counts for the quorum"},
	{api.ProblemDataLost, degraded, "the `raft` directory [was lost](../operate/failures.md#lost-data) on all nodes"},
	{api.ProblemNodeDown, degraded, "a non-voting member does not respond"},
	{api.ProblemNodeAhead, degraded, "a follower's log is longer than the leader's"},
	{api.ProblemNodeReadOnly, degraded, "a disk is full, or a log is [damaged](../operate/failures.md#damaged-log)"},
	{"node-stalled", degraded, "a disk does not answer, or a log entry is not applied"},
	{api.ProblemNodeNoLeader, degraded, "a node cannot reach the leader"},
	{api.ProblemNodeLagging, degraded, "a follower is more than 250 log entries behind, or stays behind"},
	{api.ProblemNodesDisagree, degraded, "a replica of ephemeral instances is wrong, or more than a second late"},
	{api.ProblemNodeUnreachable, degraded, "a port has been unreachable for a minute, or only some peers reach the " +
		"node or its Raft port"},
	{api.ProblemNodeNotReady, degraded, "a node is [starting, draining or " +
		"stopping](../operate/failures.md#nodes-that-do-not-become-ready)"},
	{api.ProblemNodeNoVote, degraded, "a new node is not a voter yet"},
	{api.ProblemNodeSecret, degraded, "a secret file is invalid, or does not decrypt the stored credentials"},
	{"port-closed", degraded, "a node has stopped listening on a port, cannot open it, or has reached its limit of open files"},
	{"reload-failed", degraded, "a node cannot use its settings, certificate, audit, provider or webhook files, and " +
		"would fail after a restart"},

	{api.ProblemNodeRemoved, warning, "a node was [removed automatically](../operate/cluster.md#removed-nodes) " +
		"and may still serve clients"},
	{"node-duplicate", warning, "two nodes have the same name or ID"},
	{"other-cluster", warning, "a second cluster runs with the same secret, such as the one from before a recovery"},
	{"join-refused", warning, "an address in `--join` has the wrong port, refuses this node, or does not answer a new node"},
	{"two-voters", warning, "the cluster has two voters, so it loses its quorum when either fails"},
	{"port-blocked", warning, "other nodes reach the HTTP port of a node, but not its gRPC port"},
	{"standalone", warning, "the settings suggest a cluster, but the node runs alone"},
	{"write-failed", warning, "a node cannot store data in the background, such as snapshots or events"},
	{"backup-old", warning, "a node cannot save the [daily backup](../operate/backup.md#schedule-backups) in its " +
		"`--backup-dir`"},
	{"webhook-failing", warning, "the receiver of a [webhook](../operate/webhooks.md) has confirmed no message for five minutes, " +
		"or the webhook selects a namespace that cannot exist"},
	{"webhooks-differ", warning, "the nodes have different [webhooks](../operate/webhooks.md)"},
	{"record-unreadable", warning, "a stored namespace or switch cannot be read"},
	{api.ProblemProvidersDiffer, warning, "the nodes have different [identity providers](../operate/sso.md); " +
		"their secret, CA and key files are not compared"},
	{api.ProblemProviderDown, warning, "the last contact of a node with an [identity " +
		"provider](../operate/sso.md#when-a-provider-is-down), or with one of its LDAP servers, has failed"},
	{api.ProblemLinkGone, warning, "the last [link](link.md) from another registry has gone, and " +
		"services with callers lack the instances that it had copied"},
	{"link-silent", warning, "a connected link has not [reported](link.md#problems-of-a-link) " +
		"for 30 seconds"},
	{"link-failing", warning, "a registry does not answer a link, or refuses it"},
	{"link-incomplete", warning, "a link leaves out an instance or a configuration"},
	{api.ProblemNoInstances, warning, "a service with callers has [no instance in " +
		"traffic](#failing-services)"},
	{api.ProblemInstancesLost, warning, "a service with callers has [lost most of its " +
		"instances](#failing-services); a notice if that may be a scale-down"},
	{api.ProblemInstancesRestarting, warning, "an instance of a service with callers [keeps ending and " +
		"returning](#failing-services)"},
	{"registration-refused", warning, "a client [could not register](../use/services.md#refused-registrations) an " +
		"instance; a notice if it lacks permission, or until the third attempt"},
	{"access-lost", warning, "a connected client has [lost access](../operate/revocation.md#find-affected-clients): " +
		"it receives no changes, or its instances are still registered"},
	{api.ProblemIncomplete, warning, "a node sent no report, or runs an older release; its subscribers, health " +
		"checks or Raft connections are unknown"},
	{api.ProblemSwitch, warning, "`pushEnabled` or `check` is off, `overriddenServerStatus` is not `UP`, or " +
		"`limitedUrlMap` blocks paths"},
	{api.ProblemLimit, warning, "80% of a [limit](limits.md) or of the configuration quota is used"},
	{"list-too-large", warning, "the list of a service has reached 80% of the [message limit](limits.md#size-of-a-list) " +
		"of a subscriber"},
	{api.ProblemHistoryQuota, warning, "previous versions that are always kept exceed `--appconfig-limit`"},
	{"proposal-incomplete", warning, "an [approval](../use/approval.md) was interrupted, and has published only a part"},
	{"approvers-missing", warning, "the role that approves the changes of a namespace has neither a user who may write there nor a binding"},
	{"overloaded", warning, "a node cannot keep up with its clients or health checks, or uses 80% of its limit of open files; " +
		"late pushes are a notice"},
	{api.ProblemProtected, warning, "the protection threshold gives unhealthy instances to clients"},
	{api.ProblemUnhealthy, warning, "a service has unhealthy instances"},
	{api.ProblemCheckMisconfigured, warning, "a [health check](../use/health-checks.md) cannot run with its settings"},
	{api.ProblemCheckUnreachable, warning, "a health check has never reached its instance, and is ignored"},
	{api.ProblemCheckDisputed, warning, "only some nodes reach an instance, which is listed as healthy"},
	{"check-harmful", warning, "a health check can harm its target"},
	{api.ProblemOldDrain, warning, "a drain without an end time is over an hour old"},
	{api.ProblemDNSName, warning, "several services share a [DNS name](../use/dns.md)"},
	{api.ProblemDNSNamespace, warning, "a namespace in `--dns-namespaces` has had no service, and may be misspelled"},
	{api.ProblemCertificate, warning, "the certificate of `--tls-cert` is not valid, or expires within 14 days " +
		"and a sixth of its lifetime; a notice during a [rotation of the CA](../operate/keys.md#rotate-the-ca)"},
	{api.ProblemAuditLog, warning, "a node cannot write to its `--audit-log` file"},
	{api.ProblemLocalSwitch, warning, "a node overrides a cluster-wide switch"},
	{api.ProblemMixedVersions, warning, "an upgrade is not finished"},

	{api.ProblemAuthObserve, notice, "a node runs with `--auth observe-clients` or `observe`"},
	{"setting", notice, "a setting is deprecated or doubtful, or a password is weak"},
	{"callers-refused", notice, "requests are refused for their credentials, for lack of approval, or because of a proxy"},
	{"client-mistake", notice, "a client asks for something that cannot work"},
	{"repeated-warning", notice, "a warning has been logged in three successive periods of five minutes"},
}
