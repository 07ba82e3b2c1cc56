// Package layout names the configurations and services that hold MCP servers and agents. The names are those of
// Nacos 3.1, because gateways such as Higress read them directly.
//
// The package has no state and no goroutines.
package layout

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"rollcall/naming"
)

// Groups of the configurations.
const (
	ServerIndexes   = "mcp-server-versions"
	Servers         = "mcp-server"
	ServerTools     = "mcp-tools"
	ServerResources = "mcp-resources"
	AgentIndexes    = "agent"
	AgentCards      = "agent-version"
)

// Groups of the services.
const (
	ServerEndpoints = "mcp-endpoints"
	AgentEndpoints  = "agent-endpoints"
)

// Subjects is the group of a [Subject]. No configuration or service can have it.
const Subjects = "@ai"

// Subject returns the key by which permissions know all configurations of a server or an agent. The data IDs cannot
// serve for that, because those of a server have its ID in place of its name.
func Subject(namespace, name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: Subjects, Name: name}
}

// ServerIndex returns the configuration that lists the versions of a server.
func ServerIndex(namespace, id string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: ServerIndexes, Name: id + "-mcp-versions.json"}
}

// ServerPart returns a configuration of a version. The group is [Servers], [ServerTools] or [ServerResources].
func ServerPart(namespace, group, id, version string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: group, Name: id + "-" + version + "-" + group + ".json"}
}

// ServerService returns the service of a version that refers to no other service.
func ServerService(namespace, name, version string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: ServerEndpoints, Name: name + "::" + version}
}

// AgentIndex returns the configuration that lists the versions of an agent.
func AgentIndex(namespace, name string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: AgentIndexes, Name: encode(name)}
}

// AgentCard returns the configuration of a version. Two agents can have the same one: a in version b-1, and a-b in
// version 1.
func AgentCard(namespace, name, version string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: AgentCards, Name: encode(name) + "-" + version}
}

// AgentService returns the service of a version.
func AgentService(namespace, name, version string) naming.ServiceKey {
	return naming.ServiceKey{Namespace: namespace, Group: AgentEndpoints, Name: encode(name) + "::" + version}
}

// Owner returns the name of the server or the agent that a service with the name NAME::VERSION belongs to.
func Owner(svc naming.ServiceKey) (name string, ok bool) {
	name, _, ok = strings.Cut(svc.Name, "::")
	if svc.Group == AgentEndpoints {
		name = decode(name)
	}
	return name, ok
}

// EncodedPrefix begins the encoded name of an agent.
const EncodedPrefix = "____:"

var (
	special = regexp.MustCompile(`[^a-zA-Z.:-]`)
	escaped = regexp.MustCompile(`_\d{3}`)
)

// encode makes an ASCII name fit for a data ID. Like Nacos, it also encodes digits.
func encode(name string) string {
	if !special.MatchString(name) {
		return name
	}
	return EncodedPrefix + special.ReplaceAllStringFunc(name, func(s string) string { return fmt.Sprintf("_%03d", s[0]) })
}

func decode(name string) string {
	body, encoded := strings.CutPrefix(name, EncodedPrefix)
	if !encoded {
		return name
	}
	return escaped.ReplaceAllStringFunc(body, func(s string) string {
		code, _ := strconv.ParseUint(s[1:], 10, 8) // a code beyond ASCII matches no name
		return string(rune(code))
	})
}
