// Package copies has the names by which a link and the nodes recognize each other. A link copies the instances of
// one registry to another; see naming.Instance.IsCopy.
package copies

import "rollcall/internal/wire"

const (
	// Ability is announced by a node whose cluster prefers an instance's own registration to a copy.
	Ability = wire.LinkAbility
	// App is the application name of a link's connections.
	App = wire.LinkApp
	// FromLabel is the label of a link's connection with the addresses of the registry that its copies come from.
	FromLabel = "rollcall-link-from"
	// ReplacesHeader is the header of a batch with the IDs of the link's earlier connections, separated by commas.
	// The batch replaces their copies in its service.
	ReplacesHeader = wire.LinkReplacesHeader
	// MaxReplaced is the number of IDs in that header, at most.
	MaxReplaced = wire.LinkMaxReplaced
)
