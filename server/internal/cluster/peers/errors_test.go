package peers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	//nolint:depguard // the test checks what a client sees
)

func TestInvalidError_ReachesAPeerWhole(t *testing.T) {
	sent := naming.CheckPort(70000)
	require.Equal(t, sent, callError("n2", faultError(faultOf(sent))))
}
