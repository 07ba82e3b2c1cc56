package peernet

import (
	"net"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"rollcall/internal/problem/problemtest"
)

func TestNetwork_ReportsAnotherClusterWithItsNameAndSecret(t *testing.T) {
	for name, c := range map[string]struct {
		name, cluster, secret string
		reported              bool
	}{
		"former cluster": {"a", other, NewSecret(), true},
		"new node":       {"a", "", NewSecret(), false},
		"another name":   {"b", other, NewSecret(), false},
		"no secret":      {"a", other, "insecure", false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				secrets, err := ParseSecrets([]byte(c.secret))
				require.NoError(t, err)
				node := func(name, server, cluster string) (*Network, problemtest.Status) {
					log, status := problemtest.Part()
					n := New(name, log)
					n.Identify(server, cluster, nil)
					require.NoError(t, n.Use(secrets))
					return n, status
				}
				from, dialing := node(c.name, there, c.cluster)
				to, accepting := node("a", here, ours)
				out, in := net.Pipe()
				go func() { _, _ = to.Accept(in).Read(nil) }()
				err = (&conn{Conn: out, network: from}).clientHandshake(greeting{Name: c.name, Cluster: c.cluster, From: there})
				require.ErrorAs(t, err, new(*RefusedError))
				synctest.Wait()
				if !c.reported {
					require.Empty(t, append(dialing().Problems, accepting().Problems...))
					return
				}
				problemtest.Await(t, dialing, "other-cluster")
				problemtest.Await(t, accepting, "other-cluster")
				problemtest.AwaitEnd(t, accepting, "other-cluster")
			})
		})
	}
}
