package registry

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func TestRegisterBatch_StoresEqualMetadataOnce(t *testing.T) {
	bubble(t, func(t *testing.T, f *fixture) {
		batch := []*naming.Instance{host("127.0.0.1", meta("zone", "a")), host("127.0.0.2", meta("zone", "a")), host("127.0.0.3", meta("zone", "b"))}
		require.NoError(t, f.RegisterBatch(t.Context(), service("orders"), "connection", batch))

		stored := f.router.Store(true).Published(service("orders"), "connection")
		require.Equal(t, batch, stored)
		require.Equal(t, reflect.ValueOf(stored[0].Metadata).Pointer(), reflect.ValueOf(stored[1].Metadata).Pointer())
	})
}
