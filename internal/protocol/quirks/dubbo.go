package quirks

import (
	"slices"
	"strings"
	"time"

	"rollcall/internal/protocol/traffic"
	"rollcall/naming"
)

// DubboMappingGroup is the group of the mappings.
const DubboMappingGroup = "mapping"

// IsDubboMapping reports whether a configuration lists the applications that provide an interface.
//
// Dubbo 3 (seen with 3.3.6) writes this set as a text with compare-and-set, from all processes at once
// when a fleet starts. A conditional write of names therefore adds them instead of being refused.
// If an operator removes a name in that moment, it may come back.
func IsDubboMapping(k naming.ServiceKey) bool { return k.Group == DubboMappingGroup }

// DubboApplications reads the content of a mapping. ok is false if it is no list of names.
func DubboApplications(content string) (names []string, ok bool) {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_:."
	names = strings.Split(content, ",")
	return names, !slices.ContainsFunc(names, func(name string) bool { return name == "" || strings.Trim(name, allowed) != "" })
}

// DubboMetadataOf returns the configuration from which consumers read the interfaces of an instance. ok is false
// unless the instance uses remote metadata. The service is named after its application.
func DubboMetadataOf(svc naming.ServiceKey, i *naming.Registration) (k naming.ServiceKey, ok bool) {
	k = naming.ServiceKey{Namespace: svc.Namespace, Group: i.Metadata.Get("dubbo.metadata.revision"), Name: svc.Name}
	return k, i.Metadata.Get("dubbo.metadata.storage-type") == "remote" && isDubboRevision(k.Group)
}

// isDubboRevision reports whether a text is an MD5 checksum, as the revision of an application with interfaces is.
func isDubboRevision(text string) bool {
	return len(text) == 32 && strings.Trim(text, "0123456789abcdefABCDEF") == ""
}

// WrittenByDubbo reports whether a configuration is named like one that the processes of Dubbo publish: a mapping,
// remote metadata, or the definition of a provider or consumer.
func WrittenByDubbo(k naming.ServiceKey) bool {
	parts := strings.Split(k.Name, ":")
	return IsDubboMapping(k) || isDubboRevision(k.Group) || len(parts) == 5 && (parts[3] == "provider" || parts[3] == "consumer")
}

// SameDubboDefinition reports whether two contents define an interface, and differ at most in the
// process that published them. The data id of a definition is INTERFACE:VERSION:GROUP:provider:APP.
//
// Each process of Dubbo 3 (seen with 3.3.6) publishes its definitions with its own process id, address
// and start time, under a name that all share. Such a write counts as unchanged, so the first process
// stays in the definition instead of the last. Compare-and-set stores it as it is.
func SameDubboDefinition(k naming.ServiceKey, a, b string) bool {
	parts := strings.Split(k.Name, ":")
	return len(parts) == 5 && parts[3] == "provider" && withoutProcess(a) == withoutProcess(b)
}

// withoutProcess blanks the parameters of a definition that describe its process. It does not parse the
// JSON, which is large; Dubbo writes it without spaces.
func withoutProcess(definition string) string {
	head, rest, ok := strings.Cut(definition, `"parameters":{`)
	if !ok {
		return definition
	}
	for _, field := range []string{`"pid":"`, `"timestamp":"`, `"bind.ip":"`, `"bind.port":"`, `"ipv6":"`} {
		before, value, _ := strings.Cut(rest, field)
		if end := strings.IndexByte(value, '"'); end >= 0 {
			rest = before + field + value[end:]
		}
	}
	return head + `"parameters":{` + rest
}

// DubboNotificationDelay is how long a consumer (seen with Dubbo 3.3.6) may hold a new list of an interface back,
// to merge it with later ones. It is the default of delay-notification, which RegistryNotifier applies after its first ten lists.
const DubboNotificationDelay = 5 * time.Second

// DubboMetadataDelay is how long a consumer that discovers applications may keep its previous addresses after it has
// acknowledged a list with a new revision. It tries three times, a second apart, to fetch the metadata of that
// revision, and again after 10 s (ServiceInstancesChangedListener in Dubbo 3.3).
const DubboMetadataDelay = 14 * time.Second

// IsDubboApplication reports whether an instance stands for a process that Dubbo has registered as an application.
func IsDubboApplication(i *naming.Registration) bool {
	return i.Metadata.Get("dubbo.metadata.revision") != ""
}

// HiddenFromDubbo reports whether a list must leave out an instance that is out of traffic. Dubbo calls every listed
// instance, whatever its health and weight.
func HiddenFromDubbo(svc naming.ServiceKey, i *naming.Registration) bool {
	if traffic.Receives(i) {
		return false
	}
	return IsDubboInterface(svc) || IsDubboApplication(i)
}

// IsDubboInterface reports whether a service has the providers of a Dubbo interface.
func IsDubboInterface(svc naming.ServiceKey) bool { return strings.HasPrefix(svc.Name, "providers:") }
