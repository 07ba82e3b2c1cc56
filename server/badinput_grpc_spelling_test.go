package server_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBadInput_GRPC_DeregistersUnderAnotherSpelling(t *testing.T) {
	c := startBadNode(t).connect(t)
	const batch, lasting = `{"namespace":"odd","groupName":"G1","serviceName":"batch"`, `{"namespace":"odd","groupName":"G1","serviceName":"lasting"`
	for _, call := range [][2]string{
		{"BatchInstanceRequest", batch + `,"type":"batchRegisterInstance","instances":[{"ip":"[::1]","port":1},{"ip":"127.0.0.1","port":1}]}`},
		{"InstanceRequest", batch + `,"type":"deregisterInstance","instance":{"ip":"::1","port":1}}`},
		{"PersistentInstanceRequest", lasting + `,"type":"registerInstance","instance":{"ip":"[::1]","port":1}}`},
		{"PersistentInstanceRequest", lasting + `,"type":"deregisterInstance","instance":{"ip":"0::1","port":1}}`},
	} {
		a := c.call(t, call[0], call[1])
		require.True(t, a.Success, a.Body)
	}
	left := c.call(t, "ServiceQueryRequest", batch+"}").Body
	require.Contains(t, left, `"ip":"127.0.0.1"`)
	require.NotContains(t, left, "::1")
	require.Contains(t, c.call(t, "ServiceQueryRequest", lasting+"}").Body, `"hosts":[]`)
}
