package problem

const (
	failing  = "failing"
	degraded = "degraded"
	warning  = "warning"
	notice   = "notice"
)

// codes is in the order of `rollcall status`. Degraded means that maintenance must stop, and a warning is worth waking
// somebody for. A fault that a caller without permission can cause is a notice.
var codes = []Code{
	{
		"no-quorum", failing,
		"no majority of the voters responds",
		"start or reconnect them; if their disks are lost, [recover the " +
			"cluster](../operate/failures.md#recover-from-a-lost-majority)",
	},
	{
		"no-leader", failing,
		"no leader is elected",
		"wait for the election, then check the Raft ports and the disks; in a new cluster, start all nodes and check " +
			"`join`",
	},
	{
		"no-writable-quorum", failing,
		"too few voters can write to their logs",
		"free disk space on the read-only nodes, or repair their disks",
	},
	{
		"undecryptable", failing,
		"a node lacks the secret of stored data",
		"[add that secret](../operate/failures.md#repair-a-missing-or-wrong-secret); if only one configuration is " +
			"affected, publish it again",
	},

	{
		"dead-voter", degraded,
		"a node is down or was replaced, and still counts for the quorum",
		"start the node, or [replace its machine](../operate/cluster.md#replace-a-machine); after a replacement, wait",
	},
	{
		"data-lost", degraded,
		"the `raft` directory [was lost](../operate/failures.md#lost-data) on all nodes",
		"put the directory back, or restore a backup",
	},
	{
		"configurations-lost", degraded,
		"a client has a configuration although the cluster [has never stored any](../operate/failures.md#lost-configurations), or a restore has left some out",
		"restore a backup; in a new cluster, import your configurations or publish the first one",
	},
	{
		"node-down", degraded,
		"a non-voting member does not respond",
		"start the node, or [remove it](../operate/cluster.md#removed-nodes)",
	},
	{
		"node-ahead", degraded,
		"a follower's log is longer than the leader's",
		"save its data with `rollcall snapshot save --stale`; `status` says whether to wait or to reset the node",
	},
	{
		"node-read-only", degraded,
		"a disk is full, or a log is [damaged](../operate/failures.md#damaged-log)",
		"free disk space, or replace the log",
	},
	{
		"node-stalled", degraded,
		"a disk does not answer, or a log entry is not applied",
		"check the disk; if it works, restart the node",
	},
	{
		"node-no-leader", degraded,
		"a node cannot reach the leader",
		"wait if it has just started; otherwise check its Raft port",
	},
	{
		"node-lagging", degraded,
		"a follower is more than 250 log entries behind, or stays behind",
		"wait; if the lag grows, check its disk and network",
	},
	{
		"nodes-disagree", degraded,
		"a replica of ephemeral instances is wrong, or more than a second late",
		"open the gossip ports for TCP; if it lasts, restart the node and [report a " +
			"bug](../operate/troubleshooting.md#report-a-bug)",
	},
	{
		"node-unreachable", degraded,
		"a port has been unreachable for a minute, or only some peers reach the node or its Raft port",
		"[open that port](../start/production.md#open-the-ports) between all nodes",
	},
	{
		"node-not-ready", degraded,
		"a node is [starting or stopping](../operate/failures.md#nodes-that-do-not-become-ready), or is drained although the quorum needs it",
		"wait, or end a drain with `rollcall node undrain`",
	},
	{
		"node-no-vote", degraded,
		"a new node is not a voter yet",
		"wait until it has caught up",
	},
	{
		"node-secret", degraded,
		"a secret file is invalid, or does not decrypt the stored credentials",
		"[repair the file](../operate/failures.md#repair-a-missing-or-wrong-secret) before the node restarts",
	},
	{
		"port-closed", degraded,
		"a node has stopped listening on a port, cannot open it, or has reached its limit of open files",
		"restart the node, free the port, or raise the limit",
	},
	{
		"reload-failed", degraded,
		"a node cannot use its settings, certificate, audit, identity provider or webhook files, and would fail after a " +
			"restart",
		"correct the file; the log and `rollcall settings validate` show the cause",
	},

	{
		"node-removed", warning,
		"a node was [removed automatically](../operate/cluster.md#removed-nodes) and may still serve clients",
		"reconnect it, or make sure that it is stopped and run `rollcall node remove`",
	},
	{
		"node-duplicate", warning,
		"two nodes have the same name or ID",
		"give one another name; if its data directory is a copy, start it with an empty one",
	},
	{
		"other-cluster", warning,
		"a second cluster runs with the same secret, such as the one from before a recovery",
		"find out which one has the current data; stop the nodes of the other, and move their data away",
	},
	{
		"join-refused", warning,
		"an address in `--join` has the wrong port, refuses this node, or does not answer a new node",
		"list the gossip ports in `join`, open them for TCP and UDP, and give all nodes the same secret",
	},
	{
		"two-voters", warning,
		"the cluster has two voters, so it loses its quorum when either fails",
		"[add a third node](../operate/cluster.md#add-a-node)",
	},
	{
		"port-blocked", warning,
		"other nodes reach the HTTP port of a node, but not its gRPC port",
		"open the gRPC port for the same sources as the HTTP port",
	},
	{
		"standalone", warning,
		"the settings suggest a cluster, but the node runs alone",
		"[set up a cluster](../start/production.md), or remove the setting that suggests one",
	},
	{
		"write-failed", warning,
		"a node cannot store data in the background, such as snapshots or events",
		"check the free space and the permissions of `data-dir`, and the disk of the leader",
	},
	{
		"backup-old", warning,
		"a node cannot save the [daily backup](../operate/backup.md#schedule-backups), or lacks the space to keep it",
		"make sure that the directory exists, has space and is writable by the node, and that the cluster has a quorum",
	},
	{
		"webhook-failing", warning,
		"the receiver of a [webhook](../operate/webhooks.md) has confirmed no message for five minutes, or the webhook " +
			"selects a namespace that cannot exist",
		"repair the receiver or the file, and run `rollcall webhook test`",
	},
	{
		"webhooks-differ", warning,
		"the nodes have different [webhooks](../operate/webhooks.md)",
		"give all nodes the same file, URLs and secrets",
	},
	{
		"record-unreadable", warning,
		"a stored namespace or switch cannot be read",
		"set the namespace again, or run `rollcall switch reset`",
	},
	{
		"providers-differ", warning,
		"the nodes have different [identity providers](../operate/sso.md); their secret, CA and key files are not " +
			"compared",
		"restart them with the same version and `providers-file`",
	},
	{
		"provider-down", warning,
		"the last contact of a node with an [identity provider](../operate/sso.md#when-a-provider-is-down), or with one " +
			"of its LDAP servers, has failed",
		"find the cause with `rollcall auth test` and in the node's log",
	},
	{
		"link-gone", warning,
		"the last [link](link.md) from another registry has gone, and services with callers lack the instances that it " +
			"had copied",
		"start the link again, or run `rollcall service dismiss` for retired services",
	},
	{
		"link-silent", warning,
		"a connected link has not [reported](link.md#problems-of-a-link) for 30 seconds",
		"restart the link if it hangs, or renew its credentials",
	},
	{
		"link-failing", warning,
		"a registry does not answer a link, or refuses it",
		"check that registry, the network, and the link's credentials at both sides",
	},
	{
		"link-incomplete", warning,
		"a link leaves out an instance or a configuration",
		"correct the item, or the limit or permission that refuses it; make a configuration equal at both sides",
	},
	{
		"no-instances", warning,
		"a service with callers has [no instance in traffic](diagnostics.md#failing-services)",
		"[find out what changed](../operate/troubleshooting.md#a-service-is-failing), and bring an instance back; dismiss a retired service",
	},
	{
		"instances-lost", warning,
		"a service with callers has [lost most of its instances](diagnostics.md#failing-services); a notice if that may be a scale-down",
		"[find out what changed](../operate/troubleshooting.md#a-service-is-failing); after a scale-down, run `rollcall service dismiss`",
	},
	{
		"instances-restarting", warning,
		"an instance of a service with callers [keeps ending and returning](diagnostics.md#failing-services)",
		"[find out what changed](../operate/troubleshooting.md#a-service-is-failing), and check the logs and the network of the process",
	},
	{
		"registration-refused", warning,
		"a client [could not register](../use/services.md#refused-registrations) an instance; a notice if it lacks " +
			"permission, or until the third attempt",
		"remove the cause that `rollcall explain SERVICE` shows, and restart the application unless it retries",
	},
	{
		"access-lost", warning,
		"a connected client has [lost access](../operate/security.md#find-affected-clients): it receives no changes, or " +
			"its instances are still registered",
		"restore its permission, restart it with valid credentials and the current CA, or stop it",
	},
	{
		"token-expiry", warning,
		"a token that was used in the last week expires within a week, or an expired one was used in the last 15 minutes",
		"[replace the token](../operate/security.md#replace-a-token)",
	},
	{
		"render-failed", warning,
		"a [renderer](../use/without-sdk.md) has been unable to write its file or to reload its program for a minute",
		"find the cause in the output of `rollcall render` on the host that the problem names",
	},
	{
		"render-template", warning,
		"for a minute, the [template](../use/without-sdk.md#templates) of a renderer has named a service that does " +
			"not exist, or has been invalid since a SIGHUP",
		"correct the template and send SIGHUP, or create the service with `rollcall service set NAME --create`",
	},
	{
		"incomplete", warning,
		"a node sent no report; its subscribers, health checks or Raft connections are unknown",
		"run `status` again; then check the load, the peer port and the version of that node",
	},
	{
		"switch", warning,
		"`pushEnabled` or `check` is off, `overriddenServerStatus` is not `UP`, or `limitedUrlMap` blocks paths",
		"run `rollcall switch reset` when you no longer need the value",
	},
	{
		"limit", warning,
		"80% of a [limit](limits.md) or of the configuration quota is used",
		"remove what you do not need, or raise the limit",
	},
	{
		"list-too-large", warning,
		"the list of a service has reached 80% of the [message limit](limits.md#size-of-a-list) of a subscriber",
		"shorten the metadata, split the service, or raise the limit of the SDK",
	},
	{
		"history-quota", warning,
		"previous versions that are always kept exceed `--appconfig-limit`",
		"raise that limit, remove configurations, or lower `appconfig-versions`",
	},
	{
		"release-harmful", warning,
		"a recipient of a gray release has ended, or has begun to fail its check",
		"[stop the release](../use/configurations.md#promote-or-stop-a-release), or promote it with `--force`",
	},
	{
		"proposal-incomplete", warning,
		"an [approval](../use/approval.md) was interrupted, and has published only a part",
		"run `rollcall proposal approve` again, or `rollcall proposal reject`",
	},
	{
		"approvers-missing", warning,
		"the role that approves the changes of a namespace has neither a user who may write there nor a binding",
		"give the role a member, or choose another with `rollcall namespace set --approvers`",
	},
	{
		"overloaded", warning,
		"a node cannot keep up with its clients or health checks, or uses 80% of its limit of open files; late pushes are " +
			"a notice",
		"[find the bottleneck](../operate/failures.md#find-out-why-a-cluster-is-slow); for health checks, raise " +
			"`check-rate`",
	},
	{
		"protected", warning,
		"the protection threshold gives unhealthy instances to clients",
		"repair the instances; `rollcall explain SERVICE` shows the causes",
	},
	{
		"unhealthy", warning,
		"a service has unhealthy instances",
		"repair or deregister them; `rollcall explain SERVICE` shows the causes",
	},
	{
		"check-starting", warning,
		"a new process has not passed its [health check](../use/health-checks.md) for a minute",
		"repair the process, or deploy the previous release; `rollcall checks SERVICE` shows the last result",
	},
	{
		"check-misconfigured", warning,
		"a [health check](../use/health-checks.md) cannot run with its settings",
		"correct the check, or allow its address; `rollcall checks SERVICE` shows the cause",
	},
	{
		"check-credentials-lost", warning,
		"a health check does not run, because a restore with `--without-sealed` has left out its credentials",
		"set the password, headers and path again with `rollcall checks set`",
	},
	{
		"check-unreachable", warning,
		"a health check has never reached its instance, and is ignored",
		"let the nodes reach the instance, or turn the check off",
	},
	{
		"check-disputed", warning,
		"only some nodes reach an instance, which is listed as healthy",
		"find those nodes with `rollcall checks probe`, and check the network of the others",
	},
	{
		"old-drain", warning,
		"a drain without an end time is over an hour old",
		"stop the instance, or run `rollcall instance undrain`",
	},
	{
		"dns-name", warning,
		"several services share a [DNS name](../use/dns.md)",
		"rename one of them, or deregister its instances",
	},
	{
		"dns-namespace", warning,
		"a namespace in `--dns-namespaces` has had no service, and may be misspelled",
		"compare the setting with the IDs in `rollcall namespace list`",
	},
	{
		"certificate", warning,
		"the certificate of `--tls-cert` is not valid, or expires within 14 days and a sixth of its lifetime; a notice " +
			"during a [rotation of the CA](../operate/keys.md#rotate-the-ca)",
		"[renew the certificate](../operate/tls.md#move-to-your-own-certificates), or finish the rotation",
	},
	{
		"audit-log", warning,
		"a node cannot write to its `--audit-log` file",
		"free disk space; the next written entry ends the warning",
	},
	{
		"local-switch", warning,
		"a node overrides a cluster-wide switch",
		"run `rollcall switch reset SWITCH --local` with that node as `--server`",
	},
	{
		"mixed-versions", warning,
		"an upgrade is not finished",
		"[upgrade](../operate/upgrade.md) the remaining nodes",
	},

	{
		"node-draining", notice,
		"an operator has drained a node, and the others keep a quorum without it",
		"finish the maintenance, or run `rollcall node undrain`",
	},
	{
		"auth-observe", notice,
		"a node runs with `--auth observe-clients` or `observe`",
		"[remove the setting](../operate/security.md#secure-a-running-cluster) when all clients have credentials",
	},
	{
		"setting", notice,
		"a setting is doubtful, or a password is weak",
		"change the setting as the message advises, or run `rollcall user password`",
	},
	{
		"check-unverified", notice,
		"a health check sends credentials over TLS without verifying the certificate",
		"[turn verification on](../use/health-checks.md#check-over-tls)",
	},
	{
		"callers-refused", notice,
		"requests are refused for their credentials, for lack of approval, or because of a proxy",
		"find the clients and the reasons with `rollcall auth report`",
	},
	{
		"client-mistake", notice,
		"a client asks for something that cannot work",
		"correct the application as the message advises, or publish the configuration that it lacks",
	},
	{
		"rollout-withdrawn", notice,
		"a [rollout](../use/configurations.md#roll-out-a-change) has ended by itself, and all clients have the previous " +
			"content",
		"correct the content, and roll it out again",
	},
	{
		"api-unserved", notice,
		"a client calls the API of Eureka or Consul, the prompts, skills or locks of Nacos, or an unknown gRPC method",
		"give the application a Nacos client for services and configurations, or keep its previous server",
	},
	{
		"repeated-warning", notice,
		"a warning has been logged in three successive periods of five minutes",
		"find its cause in the node's log",
	},
}
