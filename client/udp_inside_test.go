package client

import (
	"bytes"
	"compress/gzip"
	"context"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestServerList_HasAllAddressesOfItsServers(t *testing.T) {
	cfg := DefaultConfig()
	cfg.Servers = []string{"registry:1", "127.0.0.9:2", "[::1]:3"}
	addresses := []string{"127.0.0.2", "::ffff:127.0.0.3"}
	cfg.Lookup = func(context.Context, string) ([]string, error) { return addresses, nil }
	l, err := newServerList(cfg)
	require.NoError(t, err)
	has := func(ip string) bool { return l.has(netip.MustParseAddr(ip)) }
	require.False(t, has("127.0.0.2"), "not resolved yet")
	_, _, err = l.next(t.Context())
	require.NoError(t, err)
	for _, ip := range []string{"127.0.0.2", "::ffff:127.0.0.2", "127.0.0.3", "127.0.0.9", "::1", "::1%lo"} {
		require.True(t, has(ip), ip)
	}
	require.False(t, has("127.0.0.1"))
	addresses = []string{"127.0.0.4"}
	l.continueAfter(t.Context(), server{})
	require.True(t, has("127.0.0.4"))
	require.False(t, has("127.0.0.2"))
}

func TestUnzip_RefusesTooMuch(t *testing.T) {
	var zipped bytes.Buffer
	z, err := gzip.NewWriterLevel(&zipped, gzip.BestSpeed)
	require.NoError(t, err)
	_, err = z.Write(make([]byte, maxPush+1))
	require.NoError(t, err)
	require.NoError(t, z.Close())
	_, err = unzip(zipped.Bytes())
	require.ErrorContains(t, err, "too large")
}
