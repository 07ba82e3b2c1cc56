package problem

import (
	"log/slog"
	"time"
)

const (
	refusedLog   = "a registration was refused"
	refusedEnded = "a refused registration is no longer reported"
	refusedText  = "{count} registration{count:s} refused; client {client}[ ({agent})][, instance {instance}][: {detail}]"
)

// The refused registrations, by their reason.
var (
	RegistrationInvalid = define(Kind{
		Name: "registration-invalid", Code: "registration-refused", Requests: true,
		Log: refusedLog, Ended: refusedEnded, Text: refusedText,
		Fix: "correct the application, which may be running unregistered; `rollcall explain SERVICE` lists the clients. " +
			"Over HTTP, this ends 15 minutes after the last attempt at the latest",
	})
	RegistrationOverLimit = define(Kind{ // a batch can exceed a limit that has no row
		Name: "registration-over-limit", Code: "registration-refused", Requests: true, Unless: []string{"limit"},
		Log: refusedLog, Ended: refusedEnded, Text: refusedText,
		Fix: "once the limit allows the registration, restart the application unless it tries again",
	})
	RegistrationDenied = define(Kind{
		Name: "registration-denied", Code: "registration-refused", Notice: true,
		Log: refusedLog, Ended: refusedEnded, Text: refusedText,
		Fix: "if the application is yours, give it credentials with write permission for the service",
	})
	RegistrationFailed = define(Kind{ // an election can cause it
		Name: "registration-failed", Code: "registration-refused", Notice: true, Unless: withoutWrites,
		Log: refusedLog, Ended: refusedEnded, Text: refusedText,
		Fix: "remove the cause, and restart the application unless it tries again",
	})
)

// The connections that have outlived their credentials or a permission.
var (
	SubscriberRevoked = define(Kind{
		Name: "subscriber-revoked", Code: "access-lost", Log: "a client has lost access, and receives no changes",
		Text: "client {client}[ ({agent})][ of {user}] no longer receives changes[: {detail}]",
		Fix:  revokedFix,
	})
	SubscriberRefused = define(Kind{
		Name: "subscriber-refused", Code: "access-lost", Notice: true, Delay: 10 * time.Second, // an SDK may log in again
		Log:  "a client cannot subscribe with its credentials",
		Text: "client {client}[ ({agent})] cannot subscribe[: {detail}]",
		Fix:  revokedFix,
	})
	RequestsRefused = define(Kind{
		Name: "requests-refused", Code: "access-lost", Delay: 10 * time.Second, // an SDK may log in again
		Log:  "the requests of a connected client keep being refused",
		Text: "client {client}[ ({agent})] is connected, but its requests are refused[: {detail}]",
		Fix:  "find out from its log why it cannot log in; after a rotation of the CA, give it the new CA and restart it",
	})
	PublisherRevoked = define(Kind{
		Name: "publisher-revoked", Code: "access-lost", Log: "the publisher of an instance has lost access",
		Text: "{instance} is still registered, but its publisher[ {user}] has lost access[: {detail}]",
		Fix:  "restore the access of the application, or remove the instance with `{command}`",
	})
)

// The tokens of applications that are in use, and near or past their expiry.
var (
	TokenExpiring = define(Kind{
		Name: "token-expiring", Code: "token-expiry", Log: "a token in use expires within a week",
		Text: "the token {subject} of {user} is in use, and expires at {expires}",
		Fix:  replaceToken, FixCode: "fix.condition.token-expiry",
	})
	TokenExpired = define(Kind{
		Name: "token-expired", Code: "token-expiry", Log: "an expired token is still in use",
		Text: "the token {subject} of {user} is still in use, but has been refused since {expires}",
		Fix:  replaceToken, FixCode: "fix.condition.token-expiry",
	})
)

const replaceToken = "deploy a new one from `rollcall token add {user}`, and then run `rollcall token remove {subject}`"

const revokedFix = "restore its permission, restart it with valid credentials, or stop it; " +
	"see docs/operate/security.md"

// The other faults of clients.
var (
	RenderFailed = define(Kind{
		Name: "render-failed", Code: "render-failed", Delay: time.Minute, // a pipeline may roll back refused content
		Log:  "a renderer cannot keep its file current",
		Text: "{subject} keeps failing, so its program uses an outdated file, and drains wait for it",
		Fix:  "find the cause in the output of `rollcall render` on that host",
	})
	RenderUnknownService = define(Kind{
		Name: "render-unknown-service", Code: "render-template", Delay: time.Minute, // the service may be about to start
		Log:  "a template names a service that does not exist",
		Text: "{subject} renders empty lists for services that do not exist: {services}",
		Fix:  "correct the names in its template, or create the services with `rollcall service set NAME --create`",
	})
	RenderInvalidTemplate = define(Kind{
		Name: "render-invalid-template", Code: "render-template", Delay: time.Minute, // somebody may be correcting it
		Log:  "a renderer cannot read its template",
		Text: "{subject} cannot read its changed template; it uses the previous one, and would not start again",
		Fix:  "find the cause in the output of `rollcall render` on that host, correct the template, and send SIGHUP",
	})
	TimeIgnored = define(Kind{
		Name: "time-ignored", Code: "client-mistake", Log: "a time in the metadata is ignored",
		Text: "a time in the metadata of {instance} is ignored[: {detail}]",
		Fix:  "correct the metadata in the application",
	})
	DatagramTooLarge = define(Kind{
		Name: "datagram-too-large", Code: "client-mistake",
		Log:  "service is too large for a UDP push; subscribers see changes when they query it",
		Text: "its list of {bytes} bytes is too large for a UDP push, so 1.x clients see changes only when they poll",
		Fix:  "upgrade the subscribers to an SDK that uses gRPC, or shorten the metadata",
	})
	ListenerInvalid = define(Kind{
		Name: "listener-invalid", Code: "client-mistake",
		Log:  "a client listens to an invalid name, and will never be notified of it",
		Text: "client {client} listens to this invalid name[: {detail}]",
		Fix:  "correct the name in the application",
	})
	ConfigUnknown = define(Kind{
		Name: "config-unknown", Code: "client-mistake",
		Log:  "a client has a configuration that was never here: it keeps it. Was everything imported?",
		Text: "a client uses its cached copy of this configuration, which the cluster has never stored",
		Fix:  "publish it, or import it with `rollcall appconfig import`",
	})
	FuzzyLimit = define(Kind{
		Name: "fuzzy-limit", Code: "client-mistake", Log: "a fuzzy watch exceeds a limit, and misses names",
		Text: "a fuzzy watch of the {kind} {pattern} has exceeded `{flag}`, so its client may miss names",
		Fix: "narrow or combine the patterns in the application, or raise `{flag}`. The log has the client. " +
			"This ends 15 minutes after the limit was last exceeded",
	})
	APIUnserved = define(Kind{
		Name: "api-unserved", Code: "api-unserved", Log: "a client uses an API that Rollcall does not serve",
		Text: "client {client}[ ({agent})] has tried to use {api}, which Rollcall does not serve[: {request}]",
		Fix: "the application may be running unregistered: give it a Nacos client for services and configurations, or " +
			"another server. The log lists further clients. This ends 15 minutes after the last attempt",
	})
	ProxySeparates = define(Kind{
		Name: "proxy-separates", Code: "callers-refused",
		Log:  "a proxy separates the calls of gRPC clients from their streams",
		Text: "the proxy at {from} separates the calls of gRPC clients from their streams",
		Fix:  "forward the gRPC port as TCP; see docs/operate/proxy.md",
	})
	PasswordWeak = define(Kind{ // the text must not tell its readers whose password to guess
		Name: "password-weak", Code: "setting",
		Log:   "a user has a weak password: replace it with rollcall user password",
		Ended: "a weak password is no longer reported",
		Text:  "a weak password was set through the Nacos API",
		Fix:   "find the user in the log of {nodes}, and run `rollcall user password`",
	})
)

// The faults of admission, pushes and health checks.
var (
	ClientsWait = define(Kind{
		Name: "clients-wait", Code: "overloaded", Delay: 30 * time.Second, // the start of a fleet passes by itself
		Log:  "clients wait for more than a second, because the node lacks CPU time",
		Text: "clients of {nodes} wait for more than a second[; most requests come from {client}]",
		Fix:  "add CPUs or nodes, or reduce the requests; see docs/operate/sizing.md",
	})
	PushLate = define(Kind{ // one slow client can cause it; the alert RollcallPushesLate judges all pushes
		Name: "push-late", Code: "overloaded", Notice: true,
		Log:  "push is late: the client is slow, or the node needs a higher push.cpu or more CPUs",
		Text: "a push from {nodes} was more than a second late",
		Fix:  "search the log for `push is late`; if the client is not slow, raise `push.cpu` or add CPUs",
	})
	// The code limit would not do: its alerts cover only quotas, and it hides RegistrationOverLimit.
	ListTooLarge = define(Kind{
		Name: "list-too-large", Code: "list-too-large", Log: "a list is near or above the message limit of a subscriber",
		Text: "its list has {size}, and a subscriber[ ({agent})] accepts {limit} by default; " +
			"a larger list breaks its connection",
		Fix: "shorten the metadata, split the service, or raise the limit of the SDK; see docs/reference/limits.md",
	})
	ChecksLate = define(Kind{
		Name: "checks-late", Code: "overloaded", Delay: 10 * time.Minute, // a node also checks for a peer that restarts
		Log:  "health checks run less often than configured: raise check-rate or add nodes",
		Text: "health checks on {nodes} run less often than configured: {targets} targets, each every {interval}",
		Fix:  "raise `--check-rate`, or add nodes",
	})
	CheckUnverified = define(Kind{
		Name: "check-unverified", Code: "check-unverified", Log: "a health check sends credentials to an unverified server",
		Text: "the check of cluster {cluster} sends credentials without verifying the server's certificate",
		Fix:  "run `rollcall checks set SERVICE --cluster {cluster} --verify`; see docs/use/health-checks.md",
	})
	CredentialsLost = define(Kind{
		Name: "credentials-lost", Code: "check-credentials-lost", Log: "a health check has lost its credentials",
		Text: "the check of cluster {cluster} does not run, because a restore has left out the key of its credentials",
		Fix:  "set them again with `rollcall checks set SERVICE --cluster {cluster}`",
	})
	CredentialsUnencrypted = define(Kind{
		Name: "credentials-unencrypted", Code: "write-failed", Delay: time.Minute,
		Unless: append([]string{"undecryptable", "node-secret"}, withoutWrites...),
		Log:    "the credentials of health checks are not encrypted yet",
		Text:   "{nodes} cannot encrypt the credentials of health checks[: {detail}]", Fix: checkWrites,
	})
)

// The faults of stored records.
var (
	NamespaceUnreadable = define(Kind{
		Name: "namespace-unreadable", Code: "record-unreadable", Unless: []string{"mixed-versions"},
		Log:  "namespace cannot be read",
		Text: "the settings of namespace {namespace} cannot be read[: {detail}]",
		Fix:  "set its name, description and production mark again; its services and configurations are not affected",
	})
	SwitchUnreadable = define(Kind{
		Name: "switch-unreadable", Code: "record-unreadable", Unless: []string{"mixed-versions"},
		Log:  "stored switch is not understood",
		Text: "the stored switch {subject} is ignored on {nodes}[: {detail}]",
		Fix:  "run `rollcall switch reset {subject}`; an unknown switch needs the release that has set it",
	})
	ConfigUnreadable = define(Kind{
		Name: "config-unreadable", Code: "undecryptable", Unless: []string{"undecryptable"},
		Delay: 3 * time.Second, // a restore shows its records a moment before their key
		Log:   "configuration cannot be read", Level: slog.LevelError,
		Text: "it is encrypted with a key that a restore has replaced",
		Fix:  "publish it again, or remove it",
	})
	HistoryOverQuota = define(Kind{ // package overview judges the same sizes, and has the warning
		Name: "history-over-quota", Code: "history-quota", Notice: true,
		Unless: []string{"history-quota"},
		Log:    "configurations exceed --appconfig-limit, because their newest previous versions are not dropped for space",
		Text:   "previous versions of configurations exceed `--appconfig-limit` on {nodes}",
		Fix:    "give all nodes the same `--appconfig-limit`",
	})
	ProposalIncomplete = define(Kind{
		Name: "proposal-incomplete", Code: "proposal-incomplete", Delay: 10 * time.Second, // an approval may be running
		Log:  "the approval of a proposal was interrupted",
		Text: "proposal {subject} in {namespace} is approved, but only {written} of its {size} changes are published",
		Fix:  "run `rollcall proposal approve {subject}` to publish the rest, or `rollcall proposal reject {subject}`",
	})
	ReleaseHarmful = define(Kind{
		Name: "release-harmful", Code: "release-harmful", Log: "a gray release has harmed a recipient",
		Text: "the gray release {subject} has harmed a recipient: {evidence}",
		Fix:  "run `rollcall appconfig gray stop`; if the release was not the cause, promote it with `--force`",
	})
	RolloutWithdrawn = define(Kind{
		Name: "rollout-withdrawn", Code: "rollout-withdrawn", Log: "a rollout was withdrawn",
		Text: "its rollout was withdrawn: {evidence}",
		Fix:  "correct the content, and roll it out again. This ends with the next version, or after an hour",
	})
	ApproversMissing = define(Kind{
		Name: "approvers-missing", Code: "approvers-missing", Delay: 10 * time.Second, // a node may be catching up
		Log:  "nobody can approve the changes of a namespace",
		Text: "nobody can approve changes in {namespace}: the role {subject} has no member who may write there, or was removed",
		Fix:  "give that role such a member, or choose another one with `rollcall namespace set {namespace} --approvers ROLE`",
	})
	ConfigsUnmaintained = define(Kind{
		Name: "configs-unmaintained", Code: "write-failed", Delay: 5 * time.Minute,
		Unless: append([]string{"undecryptable", "node-secret"}, withoutWrites...),
		Log:    "maintenance of configurations failed, and is repeated within an hour",
		Text:   "{nodes} cannot drop or encrypt previous versions of configurations[: {detail}]",
		Fix:    checkWrites,
	})
)

// These writes are repeated only while they are needed. Their conditions can outlast the fault, so they are notices.
var (
	CheckUnstored = define(Kind{
		Name: "check-unstored", Code: "write-failed", Notice: true, Delay: time.Minute, Unless: withoutWrites,
		Log:  "check result is not stored yet",
		Text: "{nodes} could not store the results of health checks[: {detail}]", Fix: checkWrites,
	})
	OverrideUnended = define(Kind{
		Name: "override-unended", Code: "write-failed", Notice: true, Delay: time.Minute, Unless: withoutWrites,
		Log:  "end a drain or an override",
		Text: "{nodes} could not end a drain or an override[: {detail}]", Fix: checkWrites,
	})
	ExpiredUndeleted = define(Kind{
		Name: "expired-undeleted", Code: "write-failed", Notice: true, Delay: time.Minute, Unless: withoutWrites,
		Log:  "delete expired records",
		Text: "{nodes} could not delete expired services or overrides[: {detail}]", Fix: checkWrites,
	})
)

const checkWrites = "check the disks and the Raft ports of the nodes; the write is repeated"

// withoutWrites has the problems that make persistent writes fail.
var withoutWrites = []string{
	"no-quorum", "no-leader", "no-writable-quorum", "data-lost",
	"node-no-leader", "node-read-only",
}
