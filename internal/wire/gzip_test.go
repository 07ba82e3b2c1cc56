package wire_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/internal/wire"
	"rollcall/naming"
)

func isGzip(b []byte) bool { return bytes.HasPrefix(b, []byte("\x1f\x8b")) }

// gunzip returns the content of a single gzip stream, and other bytes unchanged.
func gunzip(t *testing.T, b []byte) []byte {
	t.Helper()
	if !isGzip(b) {
		return b
	}
	r, err := gzip.NewReader(bytes.NewReader(b))
	require.NoError(t, err)
	r.Multistream(false) // some clients read only the first
	plain, err := io.ReadAll(r)
	require.NoError(t, err)
	return plain
}

// datagramList returns the list in a push over UDP.
func datagramList(t *testing.T, info *naming.ServiceInfo) []byte {
	t.Helper()
	var d struct{ Data string }
	require.NoError(t, json.Unmarshal(gunzip(t, wire.Datagram(7, info)), &d))
	return []byte(d.Data)
}

func listOf(instances int) *naming.ServiceInfo {
	info := &naming.ServiceInfo{Key: naming.ServiceKey{Group: "DEFAULT_GROUP", Name: "orders"}}
	for n := range instances {
		info.Hosts = append(info.Hosts, new(naming.NewRegistration(fmt.Sprintf("10.0.%d.%d", n/256, n%256), 8080)))
	}
	return info
}

func TestPayload_GzipHasTheSameContent(t *testing.T) {
	payloads := []*wire.Payload{{}, wire.ClientDetection("10.0.0.1", 1), wire.ListAnswer(1, []string{strings.Repeat("x", 200_000)})}
	for _, instances := range []int{0, 1, 50, 3000} {
		info := listOf(instances)
		payloads = append(payloads, wire.NotifySubscriber("10.0.0.1", 9, info), wire.NotifySubscriber("10.0.0.1", 10, info), wire.QueryAnswer(info))
	}
	for _, p := range payloads {
		plain, err := wire.Codec{}.Marshal(p)
		require.NoError(t, err)
		require.True(t, isGzip(marshal(t, p.Gzip())))
		require.Equal(t, plain.Materialize(), gunzip(t, marshal(t, p.Gzip())))
	}
	require.Less(t, len(marshal(t, wire.NotifySubscriber("10.0.0.1", 1, listOf(50)).Gzip())), 1000)
}
