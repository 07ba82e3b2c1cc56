package instances

import (
	"slices"

	"rollcall/api"
)

// HidePublishers replaces the IDs of the clients that have registered an instance with [api.Hidden].
func HidePublishers(i *api.Instance) {
	if i.Connection != "" {
		i.Connection = api.Hidden
	}
	i.OtherPublishers = slices.Repeat([]string{api.Hidden}, len(i.OtherPublishers))
}
