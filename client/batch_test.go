package client_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/client/clienttest"
	"rollcall/internal/wire"
	"rollcall/naming"
)

// nacos2 returns a node with the abilities of Nacos 2.3.
func nacos2(t *testing.T) *clienttest.Node {
	t.Helper()
	node := clienttest.Start(t)
	node.Rewrite(func(typ string, body []byte) (string, []byte) {
		return typ, bytes.ReplaceAll(body, []byte(`"fuzzyWatch":true`), []byte(`"other":true`))
	})
	return node
}

func TestRegister_AtNacos2_NeverPrecedesABatchWithASingleRegistration(t *testing.T) {
	t.Parallel()
	node := nacos2(t)
	c := dial(t, config(t, node))
	list := subscribed(t, c, svc("s"), naming.Filter{})
	require.NoError(t, c.Register(bounded(t), svc("s"), host(1)))
	require.NoError(t, c.Register(bounded(t), svc("s"), host(2)))
	require.NoError(t, c.Deregister(bounded(t), svc("s"), host(1)))
	list.await(host(2))
	require.Zero(t, node.Calls(wire.TypeInstance))
	require.NoError(t, c.Deregister(bounded(t), svc("s"), host(2)))
	list.await()
}

func TestRegister_AtServerWithoutBatches_SendsOneInstanceAlone(t *testing.T) {
	t.Parallel()
	node := nacos2(t)
	node.Answer(wire.TypeBatchInstance, 1<<30, 302)
	c := dial(t, config(t, node))
	list := subscribed(t, c, svc("s"), naming.Filter{})
	require.NoError(t, c.Register(bounded(t), svc("s"), host(1)))
	list.await(host(1))
	require.Error(t, c.Register(bounded(t), svc("s"), host(2)))
	require.NoError(t, c.Deregister(bounded(t), svc("s"), host(1)))
	list.await()
}
