package wire_test

import (
	"bytes"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
	"rollcall/naming"
)

// zoneFile is the key of an encoding that neither naming nor wire knows. Its value equals a key of wire.
type zoneFile uint8

// withSixEncodings returns a list that has all encodings of package wire.
func withSixEncodings(tb testing.TB) *naming.ServiceInfo {
	tb.Helper()
	info := listOf(50)
	_, err := wire.Codec{}.Marshal(wire.NotifySubscriber("10.0.0.1", 1, info).Gzip())
	require.NoError(tb, err)
	require.NotNil(tb, wire.GzipHTTP("", info, ""))
	wire.Datagram(1, info)
	return info
}

func TestEncoded_AnotherPackageAddsASeventhEncoding(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection drops encodings
	info, calls := withSixEncodings(t), 0
	before := bytes.Clone(wire.ServiceInfoGRPC(info))
	zone := func() []byte {
		return naming.Encoded(info, zoneFile(0), func(s *naming.ServiceInfo) []byte {
			calls++
			return []byte("A " + s.Hosts[0].IP)
		})
	}
	require.Equal(t, "A "+info.Hosts[0].IP, string(zone()))
	require.Zero(t, testing.AllocsPerRun(100, func() { zone(); wire.ServiceInfoGRPC(info) }))
	require.Equal(t, 1, calls)
	require.Equal(t, before, wire.ServiceInfoGRPC(info))
}

// The oldest of six encodings takes longest to find.
func BenchmarkEncoded_Cached(b *testing.B) {
	info := withSixEncodings(b)
	for b.Loop() {
		wire.ServiceInfoGRPC(info)
	}
}
