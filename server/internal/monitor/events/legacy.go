package events

import (
	"regexp"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/naming"
)

// legacyMessage returns the message of an event that release 0.7.0 or an older one has recorded, or nil. Those releases
// store and send only the text. The separators belong to that format, so they do not follow the catalog.
func legacyMessage(e *api.Event) *api.Message {
	separator := ": "
	if isOfPush(e.Kind) {
		separator = "; its agent is "
	}
	_, value, _ := strings.Cut(e.Text, separator)
	return messageOf(e.Kind, value)
}

// clusterField matches the name of a field in a [difference] of the settings of a cluster.
var clusterField = regexp.MustCompile(`(?:^| )(checker\.\w+|checkPort|ephemeral|metadata\.\S+?|useInstancePort)=`)

// maskLegacyCheck hides the header values and queries that release 0.7.0 has recorded under ordinary names.
func maskLegacyCheck(e *api.Event) {
	if e.Kind == api.EventServiceChanged && e.Cluster != "" {
		e.Old = maskCheck(e.Old)
		e.New = maskCheck(e.New)
	}
}

func maskCheck(text string) string {
	names := clusterField.FindAllStringSubmatchIndex(text, -1)
	end := len(text)
	for _, m := range slices.Backward(names) {
		value := text[m[1]:end]
		switch text[m[2]:m[3]] {
		case "checker.headers":
			value = naming.Checker{Headers: value}.Masked().Headers
		case "checker.path":
			value = naming.Checker{Path: value}.Masked().Path
		}
		text = text[:m[1]] + value + text[end:]
		end = m[0]
	}
	return text
}
