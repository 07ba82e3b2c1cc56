package published

import (
	"regexp"
	"strings"

	"rollcall/internal/ai/layout"
	"rollcall/naming"
)

// versionGroup matches the groups in which Nacos stores the files of a skill, a prompt or an agent spec.
var versionGroup = regexp.MustCompile(`^(skill_|prompt__|agentspec__)(enc\.[0-9a-f]+__enc\.|sha256\.)[0-9a-f]+$`)

// isInternal reports whether only Nacos itself reads a configuration.
func isInternal(k naming.ServiceKey) bool {
	ofCopilot := k.Group == "nacos-copilot" && k.Name == "copilot-config.json" // has the key for a model's API
	return k.Group == "nacos_internal" || ofCopilot || isUnserved(k)
}

// isUnserved reports whether a configuration belongs to a skill, a prompt or an agent spec.
func isUnserved(k naming.ServiceKey) bool {
	switch k.Name {
	case "skill_index.json":
		return strings.HasPrefix(k.Group, "skill_")
	case "agentspec_index.json":
		return strings.HasPrefix(k.Group, "agentspec__")
	}
	return k.Group == "nacos-ai-prompt" || versionGroup.MatchString(k.Group)
}

func isIndex(k naming.ServiceKey) bool { return isServerIndex(k) || k.Group == layout.AgentIndexes }

func isServerIndex(k naming.ServiceKey) bool {
	return k.Group == layout.ServerIndexes && strings.HasSuffix(k.Name, layout.ServerIndex("", "").Name)
}

// isServerPart reports whether a configuration belongs to a version of an MCP server.
func isServerPart(k naming.ServiceKey) bool {
	switch k.Group {
	case layout.Servers, layout.ServerTools, layout.ServerResources:
		return strings.HasSuffix(k.Name, "-"+k.Group+".json")
	}
	return false
}

// isConvertedAgent reports whether a configuration is a version of an agent in the form of Nacos 3.3.
func isConvertedAgent(k naming.ServiceKey) bool {
	return k.Group == layout.AgentCards && strings.HasPrefix(k.Name, "agent__") && strings.HasSuffix(k.Name, ".json")
}

// partsOf returns the configurations of MCP servers and agents. Applications can use the same groups, so an index of
// an agent counts only with a card.
func partsOf(stored stamps) map[naming.ServiceKey]bool {
	parts := make(map[naming.ServiceKey]bool)
	for k := range stored {
		if isServerIndex(k) || isServerPart(k) || isConvertedAgent(k) {
			parts[k] = true
		}
		if k.Group != layout.AgentCards {
			continue
		}
		for n, letter := range k.Name {
			index := naming.ServiceKey{Namespace: k.Namespace, Group: layout.AgentIndexes, Name: k.Name[:n]}
			if _, found := stored[index]; found && letter == '-' {
				parts[index] = true
				parts[k] = true
			}
		}
	}
	return parts
}
