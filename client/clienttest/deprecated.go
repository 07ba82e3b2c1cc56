package clienttest

import (
	"log/slog"

	"rollcall/server"
)

// WithConfig changes the settings of the node, except Node, Bind, Port and DataDir.
//
// Deprecated: Use [server.New] for a node with settings of your own.
func WithConfig(change func(*server.Config)) Option { return func(n *Node) { change(&n.cfg) } }

// WithLogger sets the logger of the node; without it the node logs nothing.
//
// Deprecated: Use [server.New] for a node with a log.
func WithLogger(log *slog.Logger) Option { return func(n *Node) { n.log = log } }
