package client_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/client"
	"rollcall/client/clienttest"
	"rollcall/internal/admin"
	"rollcall/naming"
)

func TestMetadata_OtherEncodingsAreRefused(t *testing.T) {
	t.Parallel()
	cfg := client.DefaultConfig()
	cfg.Servers = []string{clienttest.Start(t).Addr()}
	c, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	admin, err := admin.New(cfg.Servers[0], "", "test")
	require.NoError(t, err)
	svc, i := naming.ServiceKey{Name: "a"}, naming.NewInstance("127.0.0.1", 80)
	i.Metadata = map[string]string{"k": "\xff"}
	_, errBeat := admin.Beat(t.Context(), svc, i)
	for n, err := range []error{
		errBeat,
		admin.Register(t.Context(), svc, i),
		c.Register(t.Context(), svc, i),
		c.CreateService(t.Context(), svc, client.Settings{Metadata: i.Metadata}),
		c.ChangeInstance(t.Context(), svc, i.Key(), naming.Change{Metadata: i.Metadata}),
	} {
		var invalid *naming.InvalidError
		require.ErrorAs(t, err, &invalid, n)
	}
}
