package clienttest_test

import (
	"fmt"

	"github.com/stretchr/testify/require"

	"rollcall/client" //nolint:depguard // an external test makes no import cycle
	"rollcall/client/clienttest"
	"rollcall/naming"
)

// A test starts a node in its process, and checks that the application survives an outage.
func ExampleStart() {
	t := new(exampleT) // in a test, its *testing.T
	defer t.end()

	node := clienttest.Start(t)
	cfg := client.DefaultConfig()
	cfg.Servers = []string{node.Addr()}
	registry, err := client.New(t.Context(), cfg)
	require.NoError(t, err)
	defer func() { _ = registry.Close() }()

	orders := naming.ServiceKey{Name: "orders"}
	require.NoError(t, registry.Register(t.Context(), orders, naming.NewInstance("127.0.0.1", 8080)))
	instance, err := registry.Select(t.Context(), orders, "")
	require.NoError(t, err)
	fmt.Println("with the node:", instance.Key().Address())

	node.Stop(t)
	instance, err = registry.Select(t.Context(), orders, "")
	require.NoError(t, err)
	fmt.Println("without it:", instance.Key().Address())
	// Output:
	// with the node: 127.0.0.1:8080
	// without it: 127.0.0.1:8080
}
