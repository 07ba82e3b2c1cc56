package raftstore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func TestAuditedUpdate_BeyondLimit_IsInvalid(t *testing.T) {
	t.Parallel()
	for name, u := range map[string]consistency.Update{
		"fields": {Set: make([]consistency.Field, 100_000)},
		"bytes":  {Value: make([]byte, maxOperationBytes)},
	} {
		_, err := AuditedUpdate(t.Context(), "n1", u)
		var invalid *naming.InvalidError
		require.ErrorAs(t, err, &invalid, name)
	}
}
