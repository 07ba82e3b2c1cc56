package message

import (
	"maps"
	"sync"

	"rollcall/internal/problem"
)

// templates returns all templates by code: those of the catalog, and those that stand beside a [problem.Kind].
//
//nolint:gochecknoglobals // it is immutable
var templates = sync.OnceValue(func() map[string]string {
	all := maps.Clone(catalog)
	for _, k := range problem.Kinds() {
		all[k.TextCode], all[k.FixCode] = k.Text, k.Fix
	}
	return all
})

// recovery is the section of the manual for a cluster that cannot regain its quorum.
const recovery = "docs/operate/failures.md#recover-from-a-lost-majority"

// catalog has the English templates by code. Clients translate by code: a template may be reworded, but one
// with another meaning or other placeholders needs a new code.
//
//nolint:gochecknoglobals // it is immutable
var catalog = map[string]string{
	"plain": "{detail}",

	"stop.last-instance": "the last instance of a service with callers stays in traffic[: {services}]",
	"stop.threshold":     "the protection threshold would send calls to failing instances[ of {services}]",
	"stop.copies":        "copies from another registry were left out[ ({count})]",
	"stop.listed":        "callers still get {count} instance{count:s}[ of {services}]",
	"stop.silent":        "no answer from node {nodes}, so its subscribers are unknown[: {detail}]",
	"stop.reconnecting":  "clients of node {nodes} may be reconnecting[: {detail}]",
	"stop.push-off":      "the switch pushEnabled is off at node {nodes}",
	"stop.listing-nodes": "still listed by node {nodes}",
	"stop.disconnected": "subscribers lost their connection before they acknowledged[ ({count})], " +
		"and may return for another {duration}",
	"stop.denied":  "subscribers may not read the service, so they get no new list ({count})",
	"stop.link":    "the link at {addresses} may still have a copy at its other registry",
	"stop.pending": "subscribers have not acknowledged[ ({count})]",
	"stop.settle":  "the settle time lasts for another {duration}",
	"stop.spring-cache": "{count} caller{count:s} may have the old list in a cache, " +
		"such as that of Spring Cloud, for another {duration}",
	"stop.dubbo-delay": "Dubbo callers may delay the new list for another {duration}",
	"stop.pollers":     "polling clients may keep the old list for another {duration}",
	"stop.in-flight":   "calls in flight get a second to finish",
	"stop.emptied": "callers have no working instance in traffic[ in {services}]" +
		"[; these ignore an empty list and keep calling: {callers}]",
	"stop.protected":       "the protection threshold is reached, so callers get failing instances[ of {services}]",
	"stop.other-services":  "the address still gets calls in {services}",
	"stop.hidden-services": "the address still gets calls in a service that you may not read",
	"stop.unknown-address": "no instance is known at this address",
	"stop.quorum":          "without this node {count} of {voters} voters are available, which is no quorum",
	"stop.clients":         "{node} still has {count} gRPC connection{count:s}, including any that it has just closed",
	"back.unregistered":    "the instance is not registered[: {instances}]",
	"back.silent":          "the process has not shown that it runs[: {instances}]",
	"back.out":             "the instance is disabled, unhealthy or has no weight[: {instances}]",
	"back.failing":         "the process has not passed its health check[: {instances}][ ({detail})]",
	"back.starting":        "the process is still starting[: {instances}]",
	"back.reconnected":     "the process has reconnected, so it is watched anew[: {instances}]",
	"back.interrupted":     "the wait was interrupted",
	"back.ended":           "the process has ended after {duration} in traffic[: {instances}]",
	"back.restarted":       "the process has restarted after {duration} in traffic[: {instances}]",
	"back.failed":          "the process has become unhealthy after {duration} in traffic[: {instances}][ ({detail})]",
	"back.withdrawn":       "the instance was taken out of traffic after {duration}[: {instances}]",
	"back.checked":         "it passes its health check[, and has kept running for {duration}]",
	"back.partly-checked":  "it runs[ after {duration}], and passes a health check in only some services or clusters",
	"back.unchecked":       "it runs[ after {duration}]; no health check is set, so its answers were not tested",
	"back.unjudged":        "it runs[ after {duration}]; its health check cannot run, so its answers were not tested",
	"back.lacking-nodes":   "node {nodes} does not list the instance in traffic yet",

	"harm.disconnected":   "the listener at {address} disconnected {duration} after the change",
	"harm.silent":         "the client at {address} has stopped listening",
	"harm.refused":        "the renderer at {address} has refused the file",
	"harm.failing":        "the instance {address} fails its health check[ ({detail})]",
	"harm.disabled":       "the instance {address} has taken itself out of traffic",
	"harm.ended":          "the instance {address} has ended or restarted",
	"rollout.writing":     "the recipients are being sent the change",
	"rollout.unconfirmed": "{addresses} must confirm the change",
	"rollout.absent":      "{addresses} must connect again",
	"rollout.nodes":       "clients of node {nodes} may be missing",
	"rollout.short":       "no working address can take the place of {addresses}",
	"rollout.watching":    "the recipients have confirmed the change, and must stay unharmed",
	"rollout.verified": "{count} recipient{count:s} stayed unharmed: {checked} with a passed check, " +
		"{unchecked} without a check[; applications without a working listener were not tried: {skipped}]",
	"rollout.early":     "it was finished early[ by {name}], so its steps were not all verified",
	"rollout.stopped":   "it was stopped[ by {name}]",
	"rollout.overtaken": "{name} was changed meanwhile",
	"rollout.partly": "{name} was changed just before the promotion, or does not fit the quota[; other " +
		"configurations that are published: {count}]",
	"rollout.interrupted": "its start was interrupted",
	"rollout.timeout":     "step {step} has waited for ten minutes: {cause}",

	// The summary of an overview.
	"summary.ok":              "Everything is all right.",
	"summary.one-problem":     "The cluster is safe, but 1 problem needs attention.",
	"summary.problems":        "The cluster is safe, but {count} problems need attention.",
	"summary.failing-service": "The service {service} is failing[ (and {more} more problem{more:s})]. The cluster itself is safe.",
	"summary.degraded":        "The cluster is degraded: {problem}.",
	"summary.failing":         "The cluster is failing: {problem}.",
	"summary.partial": "{count} problem{count:s} in what you may see ({services} service{services:s}, " +
		"{configurations} configuration{configurations:s}). " +
		"The state of the cluster needs the role monitor.",
	"summary.nothing-visible": "You may see no service and no configuration, so nothing was checked. The state of the cluster needs the role monitor.",
	"summary.only-notices":    "There are no problems, but {notices:, and }.",
	"summary.with-notices":    "{summary} Note that {notices:, and }.",

	// Problems of the cluster.
	"cluster.no-quorum":          "no quorum, {answering} of {voters} voting nodes answer; persistent writes fail",
	"cluster.no-leader":          "no leader; persistent writes fail",
	"cluster.no-leader-no-data":  "no leader, and no data on {nodes}; persistent writes fail",
	"cluster.no-writable-quorum": "{writable} of {voters} voting nodes can use their log; persistent writes fail",
	"cluster.undecryptable":      "{nodes} cannot decrypt stored data",
	"cluster.data-lost":          "the raft directory was lost: the previous users, configurations and persistent instances are missing",
	"cluster.mixed-versions":     "the nodes run different versions: {versions:, }",
	"cluster.two-voters":         "the cluster has only two voters, and loses its quorum when either of them fails or restarts",
	"cluster.incomplete":         "no report from {nodes}: problems of the subscribers and health checks there are unknown",

	"cluster.unknown-condition": "a newer version reports {kind}[ of {subject}] at {nodes}[: {detail}]",

	// Problems of identity providers.
	"providers.differ":   "the nodes have different identity providers: {differences:; }",
	"providers.missing":  "{provider} is missing on {nodes}",
	"providers.settings": "{provider} has different settings on {nodes} than on {others}",

	// Problems of a node.
	"node.down":         "{node} is down",
	"node.silent":       "{node} does not answer",
	"node.unreachable":  "{node}[ {reason}]",
	"node.some-peers":   "does not answer {peers} at its gossip port or its peer port",
	"node.raft-port":    "does not answer {peers} at its Raft port {address}, so an election may fail",
	"node.untested":     "it has not confirmed that it reaches the Raft port of {peers}",
	"node.dead-voter":   "{state} and still counts for the quorum",
	"node.former-voter": "a former member {node} still counts for the quorum",
	"node.ahead":        "{node} has log index {index}, above the {leaderIndex} of the leader {leader}: its persistent data may differ",
	"node.read-only":    "{node} cannot write to its log[: {detail}]",
	"node.no-leader":    "{node} has no contact with the leader and serves its last persistent data",
	"node.lagging":      "{node} lags {count} log entries behind the leader",
	"node.disagrees":    "{node} disagrees with {count} of its peers about their ephemeral instances",
	"node.behind":       "{node} lacks the latest ephemeral instances of {peers}",
	"node.draining":     "{node} is draining or shutting down",
	"node.not-ready":    "{node} is not ready[: {reason}]",
	"node.recovering":   "it shows no lists until clients had time to register again after a crash",
	"node.no-vote":      "{node} has no vote yet",
	"node.secret":       "{node}[: {detail}]",
	"node.removed":      "{node} was removed automatically and may still serve clients, so waits for drains and configurations fail",
	"node.version":      "{node} {version}[ (format {format})]",

	// Problems of a service.
	"service.problem":           "{service}[ in namespace {namespace}]: {problem}",
	"service.outage":            "{count} callers have had no instance in traffic since {since}; {cause}",
	"service.outage-one-caller": "1 caller has had no instance in traffic since {since}; {cause}",
	"service.outage-no-caller":  "callers that may still reconnect have had no instance in traffic since {since}; {cause}",
	"service.emptied":           "the last instance was removed[: {cause}]",
	"service.out-of-traffic":    "[{disabled} disabled|{drained} drained|{unhealthy} unhealthy|{noWeight} with weight 0]",
	"service.lost":              "{inTraffic} instance{inTraffic:s} in traffic; {count} ended without deregistering since {since}",
	"service.lost-or-scaled":    "{problem}. This may be a scale-down, because the application is not known to deregister",
	"service.restarting": "{count} instance{count:s} repeatedly ended without deregistering and returned, {address} since {since}. " +
		"A crash loop and an unstable network both look like this",
	"service.left":                "{inTraffic} instance{inTraffic:s} in traffic; {count} left just after a publication, since {since}",
	"service.restarting-orderly":  "{count} instance{count:s} repeatedly deregistered and returned after a publication, {address} since {since}",
	"service.protected":           "protection is active, so clients also get unhealthy instances; {healthy} of {total} are healthy",
	"service.unhealthy":           "{count} of {total} instances are unhealthy",
	"service.caused":              "{problem}[: {causes:; }]",
	"service.check-misconfigured": "{count} instance{count:s} cannot be checked with these settings",
	"service.check-starting":      "{count} new instance{count:s} without a passed check for over a minute",
	"service.check-refused":       "{count} instance{count:s} cannot be checked, because the node refuses to probe the address",
	"service.check-unreachable":   "{count} instance{count:s} never reached by a probe, and listed as registered",
	"service.check-disputed":      "{count} instance{count:s} reached by some nodes only, and listed as healthy",
	"service.old-drain":           "{count} instance{count:s} drained for over an hour, {address} since {since} by {actor}",

	// Problems of links.
	"link.gone": "the link[ from {from}] has been gone since {since}; callers lack {instances} copied instance{instances:s} " +
		"of {count} service{count:s}: {services}[ and {more} more]",

	// Problems of settings and limits.
	"limit.cluster":   "the cluster uses {percent} % of --{flag} ({used} of {limit})",
	"limit.namespace": "namespace {namespace} uses {percent} % of --{flag} ({used} of {limit})",
	"limit.history": "configurations use {usedMB} MB, above the {limitMB} MB of --appconfig-limit; " +
		"{previousMB} MB are previous versions that are not dropped for space",
	"switch.server-status": "the switch overriddenServerStatus is {value}: the nodes report this state and refuse naming calls of version 1",
	"switch.limited-urls":  "the switch limitedUrlMap blocks {paths}",
	"switch.push-off":      "the switch pushEnabled is off: subscribers learn of changes only when they poll",
	"switch.check-off":     "the switch check is off: failed probes and missing heartbeats change no health, and no instance expires",
	"switch.local":         "{node} has its own value {value} for the switch {switch}",
	"auth.mode":            "--auth {mode} is set on {nodes}",
	"auth.observe":         "{setting}: every request is served without a permission check, also those of administrators",
	"auth.observe-clients": "{setting}: everybody can read and change services and configurations through the calls of clients",

	// The problems that are only counted.
	"change.before":       "{config}[ in namespace {namespace}], {version}[, in a batch of {batch}][, by {author}], {lead} earlier; received by {reach:, }[ ({match})][; {state}]",
	"change.version":      "version {version}[ (gray release {release})]",
	"change.removal":      "removed as version {version}",
	"change.stop":         "gray release {release} stopped as version {version}",
	"change.promoted":     "since promoted as version {version}",
	"change.kept":         "still in effect in version {version}",
	"change.replaced":     "no longer live",
	"change.lost":         "{sent} of {total} failed instance{total:s}[ ({unknown} unknown)]",
	"change.remaining":    "{sent} of {total} running instance{total:s}[ ({unknown} unknown)]",
	"change.healthy":      "{count} healthy service{count:s}",
	"change.same-address": "matched by IP address",

	"more":                "{subject}: {count} more",
	"more.conditions":     "problems with this code",
	"more.outages":        "services without an instance in traffic",
	"more.lost":           "services that have lost instances",
	"more.restarting":     "services with restarting instances",
	"more.links":          "links that have gone",
	"more.limits":         "limits that are nearly reached",
	"more.protected":      "protected services",
	"more.unhealthy":      "services with unhealthy instances",
	"more.checks":         "services with checks that are {state}",
	"more.old-drains":     "services with old drains",
	"more.local-switches": "local values of switches",

	// Fixes. Commands stand between backticks.
	"fix.start-voters":        "start the voting nodes with their data directories; if a majority of those is lost, see " + recovery,
	"fix.reconnect-voters":    "start or reconnect {nodes}; if they are gone for good, see " + recovery,
	"fix.reconnect-no-quorum": "start or reconnect {node}; no node can be removed without a quorum, see " + recovery,
	"fix.regain-quorum":       "this needs a quorum: start the voting nodes with their data, or see " + recovery,
	"fix.reconnect-or-remove": "start or reconnect {node}; if it is gone for good, replace its machine, or run " +
		"`rollcall node remove {node}` and add another node",
	"fix.add-third-node": "add a third node; see docs/operate/cluster.md",
	"fix.bootstrap":      "start all nodes of --bootstrap-expect, and check --join",
	"fix.await-election": "wait for the election; if this lasts, check the Raft ports and the disks of the nodes",
	"fix.free-disks":     "free disk space on the read-only nodes, or repair their disks",
	"fix.free-disk":      "free disk space on {node}; for a damaged log, see docs/operate/failures.md",
	"fix.restore": "restore a backup with `rollcall snapshot restore FILE`; " +
		"to put the directory back or to continue without the data, see docs/operate/failures.md#lost-data",
	"fix.start-others":       "start the other nodes; if none has the data, see docs/operate/failures.md#lost-data",
	"fix.finish-upgrade":     "finish the upgrade, with `rollcall status --wait` after each node",
	"fix.check-peer-port":    "check that {node} runs, and that its peer port is open",
	"fix.check-raft-port":    "wait if it has just started; otherwise check its Raft port {address}",
	"fix.check-gossip-ports": "wait if a node has just started; otherwise check that the gossip ports are open for TCP",
	"fix.search-logs":        "search the logs for `problem={code}`",
	"fix.open-port":          "open that port between all nodes",
	"fix.await-removal":      "wait: the leader removes it once its replacement is healthy",
	"fix.await-write":        "wait: the next persistent write replaces these entries",
	"fix.save-and-reset": "save its data with `rollcall snapshot save FILE --stale --server {address}`, then stop it, " +
		"move its raft directory away, and start it",
	"fix.save-and-keep": "save its data with `rollcall snapshot save FILE --stale --server {address}`, " +
		"and keep it running: the quorum needs it",
	"fix.await-catch-up":  "wait until it has caught up; if the lag grows, check its disk and network",
	"fix.await-repair":    "wait: it fetches them again; if this lasts, restart {node} and report the fault",
	"fix.await-start":     "wait if it has just started; docs/operate/failures.md lists the other reasons",
	"fix.await-vote":      "wait: it gets one when it has caught up and has been healthy for 5 s",
	"fix.undrain-node":    "finish the maintenance of {address}, or run `rollcall node undrain {node}`",
	"fix.correct-secret":  "correct the secret file of {node} before the node restarts",
	"fix.align-providers": "restart these nodes with the same version and --providers-file; until then, a login may work on some nodes only",
	"fix.repeat-status":   "run `rollcall status` again; if this remains, check the load, the peer port and the version of these nodes",
	"fix.start-link": "start `rollcall link[ {from}]` again, and keep it running until no instance is registered there; " +
		"if the instances of a service are retired, run `rollcall service dismiss SERVICE`",
	"fix.end-outage":       "bring an instance back; `{events}` shows what happened. If the service is retired, run `{dismiss}`[; for a job, `{mute}`]",
	"fix.mark-namespace":   "{fix}. If {namespace} is not production, `{command}` turns its warnings into notices",
	"fix.undrain":          "if the drained instances run, put them back with `{command}`; otherwise start one",
	"fix.replace-lost":     "bring the instances back; `{events}` shows what happened. After a scale-down, run `{dismiss}`",
	"fix.stop-restarts":    "check the logs of these processes, and their network; `{events}` shows each end",
	"fix.undo-change":      "to undo version {version} of {config}[ and the later ones up to {kept}], run `{command}`",
	"fix.read-change":      "`{command}` shows the change. If it is unrelated, {otherwise}",
	"fix.repair-instances": "repair the instances; `{command}` shows the causes",
	"fix.correct-check":    "correct the check; `{command}` shows the results",
	"fix.bind-network":     "restart the node with a network address in --bind, or turn the check off; `{command}` shows the results",
	"fix.leave-loopback":   "register an address that is not loopback, or turn the check off; `{command}` shows the results",
	"fix.check-deny":       "remove the address from --check-deny and restart the nodes, or turn the check off; `{command}` shows the results",
	"fix.check-allow":      "add the address to --check-allow and restart the nodes, or turn the check off; `{command}` shows the results",
	"fix.other-address":    "no flag permits it: use another address or port, or turn the check off; `{command}` shows the results",
	"fix.repair-release":   "repair them, or deploy the previous release; `{command}` shows the results",
	"fix.reach-instances":  "let the nodes reach them, or turn the check off; `{command}` shows the results",
	"fix.check-network":    "check the network between nodes and instances; `{command}` shows the results",
	"fix.end-drain":        "stop the instance, or run `{command}`",
	"fix.raise-limit":      "remove what is not needed, or start the nodes with a larger --{flag}",
	"fix.shrink-history": "start the nodes with a larger --appconfig-limit, remove configurations, " +
		"or keep fewer versions with --appconfig-versions",
	"fix.reset-switch":       "if this is no longer intended, run `rollcall switch reset {switch}`",
	"fix.reset-local-switch": "when it is no longer needed, run `rollcall switch reset {switch} --local` with the address of {node} as --server",
	"fix.enforce-auth":       "when `rollcall auth report` shows no new requests, restart these nodes without `--auth {mode}`",
	"fix.list":               "`{command}` shows them",
	"fix.list-causes":        "`{command}` shows the causes",
	"fix.list-traffic":       "`rollcall service list -A -o wide --sort subscribers` shows the instances in traffic",
	"fix.list-usage":         "`rollcall namespace list` shows the usage of each namespace",

	// The summaries of explanations.
	"explain.counts": "{subject}: {inTraffic} healthy and in traffic, {unhealthy} unhealthy, {outOfTraffic} out of traffic, " +
		"{removed} removed[; only the latest {maxEvents} events were read]",
	"explain.recent-counts": "{subject}: {inTraffic} healthy and in traffic, {unhealthy} unhealthy, {outOfTraffic} out of traffic, " +
		"{removed} removed in the last hour[; only the latest {maxEvents} events were read]",
	"explain.in-traffic":    "{service} {address} is healthy and in traffic[ for {client}][; {note}]",
	"explain.stopped":       "{service} {address} {state}: {finding}[; {stored}]",
	"explain.circumstances": "{finding} ([{time:clock}|on {node}|by {actor}|by the client at {client}|by node {byNode}|by nodes {byNodes} and {byLastNode}])",
	"actor.named":           "{name}",
	"actor.operator":        "an operator",
	"state.not-registered":  "is not registered",
	"state.removed":         "was removed",
	"state.out-of-traffic":  "is out of traffic",
	"state.not-listed":      "is not listed for {client}",
	"state.unhealthy":       "is listed as unhealthy[ for {client}]",
	"state.starting":        "is starting",
	"state.protected":       "is listed as healthy[ for {client}] although it is not",
	"state.not-sent":        "is not sent to {client}",
	"state.outdated":        "may be outdated in the list of {client}",
	"state.differs":         "differs between the nodes",

	// The steps, in their order.
	"registered.persistent": "persistent, in cluster {cluster}",
	"registered.grpc":       "ephemeral, in cluster {cluster}, over gRPC connection {connection} on {node}, at {time:clock}",
	"registered.copy": "a copy of an instance at another registry[ ({from})], in cluster {cluster}, " +
		"over the link's connection {connection} on {node}, at {time:clock}",
	"registered.http":             "ephemeral, in cluster {cluster}, over HTTP on {node}, at {time:clock}",
	"registered.never":            "no node has an event of it[ since {since:clock}][; {hint}]",
	"registered.no-removal":       "no node has the event of its removal; the last event was {kind} at {time:clock}",
	"registered.removed":          "{cause}[, {detail}][, last heartbeat at {lastHeartbeat:clock}]",
	"registered.by-application":   "its application deregistered it",
	"registered.by-operator":      "an operator deregistered it",
	"registered.late":             "{removal}, some time before the node learned of it",
	"hint.no-instances":           "it has no instances at all; rollcall events shows removed ones",
	"hint.filtered":               "{address} is {state} and in cluster {cluster}: check cluster, state and selector",
	"hint.nearest":                "the nearest is {address}; rollcall instance list shows all",
	"hint.other-service":          "the address is registered in service {service} of group {group} in namespace {namespace}",
	"kind.ephemeral":              "the service is ephemeral, and refuses persistent instances",
	"kind.persistent":             "the service is persistent, and refuses ephemeral instances",
	"kind.hidden":                 "a persistent instance hides the ephemeral registration of the same address",
	"publisher.copies":            "it is shown instead of the copies of {others}",
	"publisher.hidden":            "the newer registration of {publisher} hides that of {others}",
	"filter.passes":               "{client} subscribes to cluster {cluster}",
	"filter.excludes":             "it is in cluster {cluster}, and the client subscribes only to {filters: and }",
	"filter.clusters":             "{clusters}",
	"enabled.no-override":         "no override",
	"enabled.override":            "it has an override by {actor}",
	"enabled.drained":             "drained[: {detail}][, until {until:clock}]",
	"enabled.stored-drain":        "a drain is stored and applies if the same process returns[: {detail}][, until {until:clock}], by {actor}",
	"enabled.stored-override":     "an override is stored and applies if it registers[: {values}][, until {until:clock}], by {actor}",
	"value.by-client":             "its client registered it with {value}",
	"value.by-operator":           "an operator set {value}[ until {until:clock}]",
	"weight.value":                "{weight}",
	"health.details":              "{health}[, last heartbeat at {lastHeartbeat:clock}][; {probes}][; {doubt}]",
	"health.connection":           "registered over a gRPC connection",
	"health.copy":                 "{health} where it is registered",
	"health.heartbeat":            "its heartbeats have not timed out",
	"health.orphan-unreachable":   "its node {node} is lost, and this node could reach it before and no longer can",
	"health.silent-unreachable":   "its heartbeats have stopped, and {node} could reach it before and no longer can",
	"health.no-heartbeat":         "no heartbeat for {duration}",
	"health.no-heartbeat-known":   "no heartbeat for at least {duration}",
	"health.registered-unhealthy": "registered as unhealthy",
	"health.no-result":            "registered as {health}, no check has a result yet",
	"health.no-check":             "registered as {health}, checks are off",
	"health.operator":             "set {health} by an operator",
	"health.check-passed":         "{check} check passed",
	"health.check-failed":         "{check} check failed[: {detail}]",
	"health.starting":             "starting until its {check} check passes[, last result: {detail}]",
	"health.probes":               "{failed} failed in a row, next probe in {next}",
	"health.switch-off":           "the switch healthCheckEnabled is off, so its health does not change",
	"health.manual":               "only an operator changes its health",
	"health.disputed":             "the nodes get different results[: {detail}]",
	"health.unreachable":          "no probe has ever reached it, {node}[: {detail}]",
	"health.misconfigured":        "its check cannot run with these settings, {node}[: {detail}]",
	"health.flapping":             "its health changes often, so it has to pass more probes",
	"health.frozen":               "{node} cannot confirm a failure and may be partitioned, so the health stays the same",
	"protection.no-threshold":     "{healthy} of {total} healthy, no threshold",
	"protection.threshold":        "{healthy} of {total} healthy, threshold {threshold}",
	"protection.of-others":        "protection lists the unhealthy instances as healthy, {share}",
	"protection.active":           "{health}, but protection is active with {share}",
	"subscriber.current":          "{client} on {node} has acknowledged the newest list",
	"subscriber.unknown":          "{client} has no subscription on the nodes that answered",
	"subscriber.none":             "that client has no subscription to the service, and has not queried it lately",
	"subscriber.push-off":         "the switch pushEnabled is off, so subscribers learn of changes only when they poll",
	"subscriber.pending":          "the client has not acknowledged a push for {duration}[, and has refused {refused}]",
	"subscriber.denied":           "the client may not read the service, so its node withholds the list: see rollcall auth report",
	"subscriber.polling": "the client gets no pushes, because its agent {agent:quoted} is too old for UDP or sent no udpPort; " +
		"it polled at {polled:clock}, and its list expires at {expires:clock}",
	"subscriber.counts": "{current} of {total} subscribers have the newest list[; " +
		"{denied} may not read the service: see rollcall auth report]",
	"nodes.agree":          "{nodes} agree",
	"nodes.disagree":       "{views:; }[; no answer from {missing}]",
	"nodes.view":           "{values} on {nodes}",
	"nodes.not-registered": "not registered on {nodes}",
	"nodes.missing":        "no answer from {missing}[; if its node {node} is dead, it stays listed for the grace period]",

	// Texts of events.
	"event.drained-until":       "until {until}[: {reason}]",
	"event.push-failed":         "the subscriber refused a push or did not acknowledge it[; its agent is {agent}]",
	"event.push-denied":         "the subscriber may not read the service, so the node sends it no list[; its agent is {agent}]",
	"event.subscriber-dropped":  "the UDP subscriber stopped querying[; its agent is {agent}]",
	"event.starting":            "starting until its health check passes",
	"event.started":             "its health check has passed for the first time",
	"event.started-unchecked":   "its health check is off, or can judge no instance of the service",
	"event.check-starting":      "the new process has not passed its check yet[: {detail}]",
	"event.check-disputed":      "another node reaches an instance that this node does not reach; it stays healthy[: {detail}]",
	"event.check-unreachable":   "an instance was never reached; it is shown as registered[: {detail}]",
	"event.check-misconfigured": "an instance cannot be checked with these settings[: {detail}]",
	"event.check-flapping":      "an instance changes its health often; it has to pass more probes[: {detail}]",
}
