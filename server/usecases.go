package server

import (
	"errors"

	"rollcall/server/internal/config/transfer"
	"rollcall/server/registry"
)

// seeded is a cluster in which this node is not ready before the seed is in. Clients would otherwise be told
// that its configurations do not exist.
type seeded struct {
	registry.Cluster
	seed *transfer.Seed
}

// Ready implements [registry.Cluster].
func (s seeded) Ready() error { return errors.Join(s.Cluster.Ready(), s.seed.Ready()) }
