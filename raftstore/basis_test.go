package raftstore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/internal/testing/simulation"
)

func TestWrite_WithBasis_IsRefusedAfterAChangeOfItsScope(t *testing.T) {
	record := func(collection, name string) consistency.Update {
		return consistency.Update{RecordKey: consistency.RecordKey{Collection: collection, Name: name}, Value: []byte("{}")}
	}
	config := record(consistency.CollectionConfigs, "a")
	first := consistency.ServiceScope(service(1))
	for name, c := range map[string]struct {
		scope   consistency.Scope
		missed  consistency.Update
		refused bool
	}{
		"the service":              {first, settings(service(1), 0.5), true},
		"another service":          {first, settings(service(2), 0.5), false},
		"a namespace":              {first, record("namespaces", "shop"), true},
		"a line of the audit":      {first, removal(record(consistency.CollectionAudit, "")), false},
		"the configuration":        {config.Scope(), config, true},
		"another configuration":    {config.Scope(), record(consistency.CollectionConfigs, "b"), false},
		"anything, for everything": {consistency.Everything, config, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := ready(t, start(t, testConfig(t.TempDir())))
			ctx := consistency.WithBasis(t.Context(), consistency.Basis{Scope: c.scope, Index: s.AppliedIndex()})
			require.NoError(t, s.Update(t.Context(), c.missed))
			err := s.Publish(ctx, publication(service(9), host(1)))
			if c.refused {
				require.ErrorIs(t, err, consistency.ErrConflict)
			} else {
				require.NoError(t, err)
			}
			require.Equal(t, !c.refused, s.Stat(service(9)).Exists)
		})
	}
}

func TestWrite_WithBasis_AtTheNextLeader(t *testing.T) {
	simulation.Run(t, func(t *testing.T) {
		c := startCluster(t, 3, nil)
		lead := c.leader()
		basis := consistency.Basis{Scope: consistency.ServiceScope(service(1)), Index: lead.AppliedIndex()}
		ctx := consistency.WithBasis(t.Context(), basis)
		operation := must(AuditedPublish(ctx, "n", publication(service(1), host(1))))
		index, err := lead.Write(ctx, operation, "first")
		require.NoError(t, err)

		c.kill(lead.name)
		repeated, err := c.leader().Write(ctx, operation, "first")
		require.NoError(t, err, "the answer may have been lost")
		require.Equal(t, index, repeated)
		_, err = c.leader().Write(ctx, operation, "second")
		require.ErrorIs(t, err, consistency.ErrConflict)
	})
}
