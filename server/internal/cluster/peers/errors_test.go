package peers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
	"rollcall/server/internal/frontend/nacos" //nolint:depguard // the test checks what a client sees
)

func TestInvalidError_KeepsBothSentencesBetweenVersions(t *testing.T) {
	const sentence = "Param 'port' is illegal, the value should be between 0 and 65535."
	sent := naming.CheckPort(70000)
	fault := faultOf(sent)
	require.Equal(t, sent, callError("n2", faultError(fault)))
	require.Equal(t, sentence, fault.GetInvalid().GetText(), "an older node shows this text to its client")

	fault.Invalid.Json = nil // as an older node sends it
	require.Equal(t, nacos.Refusal(sent), nacos.Refusal(callError("n2", faultError(fault))))
}
