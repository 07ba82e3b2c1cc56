package events

import (
	"strings"

	"rollcall/api"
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
