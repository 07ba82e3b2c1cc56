package problem

import "time"

// The faults that a link finds. It prints the error of each as a line, so the texts use {reason} and not {detail}.
// The node that gets the report adds {link}. Subjects never name the link, so that redundant links share a row.
var (
	LinkSideDown = define(Kind{
		Name: "link-side-down", Code: "link-failing", Delay: time.Second, // a reconnect takes less
		Log:  "a registry does not answer",
		Text: "{subject} does not answer the link[ at {link}][: {reason}]",
		Fix:  "start that registry, or repair the network to it; the copies of its instances last until {until:clock}",
	})
	LinkCallsFail = define(Kind{
		Name: "link-calls-fail", Code: "link-failing", Delay: time.Second, // a new token takes less
		Log:  "calls of the link fail",
		Text: "calls of the link[ at {link}] keep failing[: {reason}]",
		Fix:  "check the credentials and permissions at both sides of the link to {subject}",
	})
	LinkReportRefused = define(Kind{
		Name: "link-report-refused", Code: "link-failing", Notice: true, Log: "a report of the link is refused",
		Text: "the link[ at {link}] may not report its problems to {subject}",
		Fix:  "give the link valid credentials with write permission in all its namespaces",
	})
	LinkInstanceRefused = define(Kind{
		Name: "link-instance-refused", Code: "link-incomplete", Log: "an instance is left out",
		Text: "the link[ at {link}] cannot copy {instance} to {registry}[: {reason}]",
		Fix:  "correct the instance, or raise the limit that it exceeds; the link tries again every 30 seconds",
	})
	LinkCopyMasked = define(Kind{
		Name: "link-copy-masked", Code: "link-incomplete", Delay: 10 * time.Second, // a push takes less
		Log:  "a copy is overridden",
		Text: "{registry} masks the copy of {instance} from the link[ at {link}][: {reason}]",
		Fix:  "clear the override in that registry, and change the instance only where it is registered",
	})
	LinkNameInvalid = define(Kind{
		Name: "link-name-invalid", Code: "link-incomplete", Log: "a service or namespace is left out",
		Text: "the link[ at {link}] leaves out {subject:quoted}[: {reason}]",
		Fix:  "rename it, or limit the link with --service or --namespace",
	})
	LinkPersistent = define(Kind{
		Name: "link-persistent", Code: "link-incomplete", Notice: true, Log: "a persistent service is left out",
		Text: "the link[ at {link}] copies no persistent instances, and those[ of {name}] differ between the sides",
		Fix:  "run `rollcall migrate` and apply the fixes that it prints; `rollcall link --check` lists the differences",
	})
	LinkConfigChanged = define(Kind{
		Name: "link-config-changed", Code: "link-incomplete", Log: "a configuration is not followed",
		Text: "the link[ at {link}] does not follow it, because its copy was changed",
		Fix:  "publish the same content at both sides, and then change it only at the source",
	})
	LinkConfigRefused = define(Kind{
		Name: "link-config-refused", Code: "link-incomplete", Log: "a configuration is left out",
		Text: "the link[ at {link}] cannot copy it[ ({reason})]",
		Fix:  "correct or remove the configuration, or the limit or permission that refuses it",
	})
	LinkSourceLost = define(Kind{
		Name: "link-source-lost", Code: "link-incomplete", Log: "the source may have lost its configurations",
		Text: "the source of the link[ at {link}] lacks most configurations of the namespace {subject}",
		Fix:  "restore the source, or remove the copies with `rollcall appconfig remove`",
	})
	// A gray release is routine, and its clients still get the main content.
	LinkGrayRelease = define(Kind{
		Name: "link-gray-release", Code: "link-incomplete", Notice: true, Log: "a gray release is left out",
		Text: "the link[ at {link}] does not copy its gray releases",
		Fix:  "finish them at the source, or start them at both sides",
	})
	LinkGrayUnknown = define(Kind{
		Name: "link-gray-unknown", Code: "link-incomplete", Notice: true, Log: "gray releases could not be listed",
		Text: "the link[ at {link}] could not list the gray releases of the namespace {subject}[: {reason}]",
		Fix:  "look for gray releases at the source; the link copies none",
	})
	LinkDubboMetadata = define(Kind{
		Name: "link-dubbo-metadata", Code: "link-incomplete", Log: "Dubbo metadata is left out",
		Text: "the link[ at {link}] cannot copy the Dubbo metadata of revision {subject}[: {reason}]",
		Fix:  "use one namespace for Dubbo's registry and metadata center, or set its metadata-type to local",
	})
)

// The faults of a link that a node finds. The subject is the address of the link.
var (
	LinkSilent = define(Kind{
		Name: "link-silent", Code: "link-silent", Log: "a link has stopped reporting",
		Text: "the link at {subject}[ from {from}] has sent no valid report since {since:clock}",
		Fix:  "restart the link if it hangs, or renew its credentials; its copies may be outdated",
	})
	// Anybody can claim to be a link, so this is a notice.
	LinkUnproven = define(Kind{
		Name: "link-unproven", Code: "link-silent", Notice: true, Log: "a link has never reported",
		Text: "the link at {subject}[ from {from}] has sent no valid report since it connected",
		Fix:  "read the output of the link, and check its credentials",
	})
)
