package registry

import (
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestRegisterBatch_StoresEqualMetadataOnce(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		batch := []*naming.Registration{
			host("127.0.0.1", meta("zone", "a")), host("127.0.0.2", meta("zone", "a")), host("127.0.0.3", meta("zone", "b")),
		}
		require.NoError(t, f.RegisterBatch(t.Context(), service("orders"), "connection", batch))

		stored := f.router.Store(true).Published(service("orders"), "connection")
		require.Equal(t, batch, stored)
		zoneOf := func(n int) *byte { return unsafe.StringData(stored[n].Metadata.Get("zone")) }
		require.Same(t, zoneOf(0), zoneOf(1))
	})
}
