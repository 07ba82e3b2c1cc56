package peers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestInvalidError_ReachesAPeerWhole(t *testing.T) {
	sent := naming.CheckPort(70000)
	require.Equal(t, sent, callError("n2", faultError(faultOf(sent))))
}
