// Package hint builds the command lines that errors suggest as the next step. They name even the default namespace,
// because the reader's context may select another one.
package hint

import (
	"cmp"
	"slices"
	"strings"

	"rollcall/naming"
)

// Config returns an appconfig command, such as "history", for one configuration.
func Config(command string, k naming.ServiceKey) string {
	line := "rollcall appconfig " + command + " " + k.Name + " -n " + cmp.Or(k.Namespace, naming.DefaultNamespace)
	if k.Group != "" && k.Group != naming.DefaultGroup {
		line += " --group " + k.Group
	}
	return line
}

// FindConfig says how to find a configuration that is not where it was expected: it may have another name, group or
// namespace.
func FindConfig(k naming.ServiceKey) string {
	return "rollcall appconfig list -n " + cmp.Or(k.Namespace, naming.DefaultNamespace) +
		", or in all namespaces: rollcall appconfig list -A --name " + Quote(k.Name)
}

// Proposal returns a proposal command, such as "approve", for one proposal.
func Proposal(command, id string) string { return "rollcall proposal " + command + " " + Quote(id) }

// Service returns a command line about a service. A shell reads the names as they are.
func Service(verb string, k naming.ServiceKey, more ...string) string {
	words := []string{"rollcall", verb, Quote(k.Name)}
	if k.Group != naming.DefaultGroup {
		words = append(words, "--group", Quote(k.Group))
	}
	return strings.Join(slices.Concat(words, []string{"-n", Quote(k.Namespace)}, more), " ")
}

// ServiceText names a service in a sentence, with its group and namespace unless they are the default ones.
func ServiceText(k naming.ServiceKey) string {
	text := k.Name
	if k.Group != naming.DefaultGroup {
		text = k.Grouped()
	}
	if k.Namespace != naming.DefaultNamespace {
		text += " (namespace " + k.Namespace + ")"
	}
	return text
}

// Quote returns a word in a form that a shell does not change.
func Quote(word string) string {
	if word != "" && strings.Trim(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:@/+") == "" {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
