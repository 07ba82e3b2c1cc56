package overview

import (
	"maps"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/problem/message"
)

// differentProviders compares the identity providers of the nodes that answer. It is only a warning, because each
// change of a provider passes through that state while the nodes restart.
func differentProviders(nodes []*member) []api.Problem {
	var answering []string
	holders := make(map[string]map[string][]string) // nodes by provider and hash
	for _, n := range nodes {
		if !n.Answers() {
			continue
		}
		answering = append(answering, n.Name)
		for _, fingerprint := range n.Providers {
			provider, hash, _ := strings.Cut(fingerprint, ":")
			if holders[provider] == nil {
				holders[provider] = make(map[string][]string)
			}
			holders[provider][hash] = append(holders[provider][hash], n.Name)
		}
	}
	var differences []*api.Message
	for _, provider := range slices.Sorted(maps.Keys(holders)) {
		groups := slices.SortedFunc(maps.Values(holders[provider]), slices.Compare)
		slices.SortStableFunc(groups, func(a, b []string) int { return len(b) - len(a) })
		present := slices.Concat(groups...)
		missing := slices.DeleteFunc(slices.Clone(answering), func(name string) bool { return slices.Contains(present, name) })
		if len(missing) > 0 {
			differences = append(differences, message.New("providers.missing", "provider", provider, "nodes", missing))
		}
		for _, group := range groups[1:] {
			differences = append(differences, message.New("providers.settings", "provider", provider, "nodes", group, "others", groups[0]))
		}
	}
	if len(differences) == 0 {
		return nil
	}
	return []api.Problem{message.Problem(api.ProblemProvidersDiffer,
		message.New("providers.differ", "differences", differences), message.New("fix.align-providers"))}
}
