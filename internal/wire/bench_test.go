package wire_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
)

func BenchmarkUnmarshalRequest(b *testing.B) {
	registration := []byte(`{"headers":{},"namespace":"public","serviceName":"s","groupName":"g",` +
		`"type":"registerInstance","instance":{"instanceId":null,"ip":"10.1.2.3","port":8080,"weight":1.0,` +
		`"healthy":true,"enabled":false,"ephemeral":true,"clusterName":"DEFAULT","metadata":{"v":"17","":""}},` +
		`"module":"naming"}`)
	b.ReportAllocs()
	for b.Loop() {
		require.NoError(b, wire.UnmarshalRequest(registration, new(wire.InstanceRequest)))
	}
}
