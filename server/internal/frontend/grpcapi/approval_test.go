package grpcapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
	"rollcall/server/internal/access"
)

// The cases need a whole node, whose tests cannot see the table of request types.
func TestRequestTypes_ThatWriteConfigurations_HaveACaseForApproval(t *testing.T) {
	var writers []string
	for typ, entry := range new(Server).requestTypes() {
		if entry.permission == access.WriteConfig {
			writers = append(writers, typ)
		}
	}
	covered := []string{wire.TypeConfigPublish, wire.TypeConfigRemove, wire.TypeServerRelease, wire.TypeCardRelease}
	require.ElementsMatch(t, covered, writers,
		"add a case to guardedWrites in package server, and then the type to this list")
}
