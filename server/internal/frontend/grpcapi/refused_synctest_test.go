package grpcapi

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/wire"
	"rollcall/server/internal/access"
)

const (
	validInstance = `{"ip":"127.0.0.1","port":80}`
	oneInstance   = `,"type":"registerInstance","instance":%s}`
	manyInstances = `,"type":"batchRegisterInstance","instances":[%s]}`
)

func TestRefusedRegistration_LastsUntilSuccessDeregistrationOrClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		for typ, format := range map[string]string{
			wire.TypeInstance: oneInstance, wire.TypePersistentInstance: oneInstance, wire.TypeBatchInstance: manyInstances,
		} {
			c, other := n.join(t), n.join(t)
			register := func(c *client, instance string) {
				for range 3 { // a refusal is a notice until it repeats
					c.call(t, typ, named(typ)+fmt.Sprintf(format, instance))
				}
			}
			for instance, reason := range map[string]string{
				`{"ip":"127.0.0.1","port":80,"metadata":{"a":"` + strings.Repeat("x", 2000) + `"}}`: "metadata",
				`{"ip":"127.0.0.1","port":80,"weight":-1}`:                                          "weight",
				`{"port":80}`: "ip", `{"ip":"127.0.0.1","port":"x"}`: "deserialize", "null": "null|required",
			} {
				register(c, instance)
				register(other, validInstance)
				p := problemtest.Await(t, n.status, "registration-refused")
				require.Equal(t, []any{api.SeverityWarning, typ}, []any{p.Severity, p.Service})
				require.Regexp(t, `client 10.0.0.7 \(Nacos-Go.*: .*(`+reason+")", p.Text)
				register(c, validInstance)
				require.Empty(t, n.status().Problems)
			}
			register(c, "{}")
			c.call(t, strings.TrimPrefix(typ, "Batch"), named(typ)+`,"type":"deregisterInstance","instance":`+validInstance+"}")
			require.Empty(t, n.status().Problems)
			register(c, "{}")
			register(other, "{}")
			hangUp(t, c)
			require.Equal(t, 1, problemtest.Await(t, n.status, "registration-refused").Count)
			hangUp(t, other)
			problemtest.AwaitEnd(t, n.status, "registration-refused")
		}
	})
}

func TestRefusedRegistration_StartsElectionsAndStrangersRaiseNoWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t)
		c := n.join(t)
		for notices, err := range []error{consistency.ErrNotReady, consistency.ErrNoLeader} {
			n.registry.interrupt(func() error { return err })
			c.call(t, wire.TypeInstance, named("s")+fmt.Sprintf(oneInstance, validInstance))
			require.Len(t, n.status().Notices, notices)
		}
		n.useGuard(access.New(access.Config{Anonymous: access.AnonymousNone}, n.router, peernet.New("", problem.NewReporter(nil)), n.log, nil))
		for range 3 {
			c.call(t, wire.TypeInstance, named("s")+fmt.Sprintf(oneInstance, "null"))
		}
		require.Len(t, problemtest.Find(n.status(), "registration-refused"), 2)
		require.Empty(t, n.status().Problems)
	})
}
