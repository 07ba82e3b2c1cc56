package transfer

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/consistency/peernet"
	"rollcall/consistency/storetest"
	"rollcall/internal/config/bundle"
	"rollcall/internal/problem"
	"rollcall/internal/testing/runtest"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/config/appconfig"
)

func TestApply_WithoutADryRun_KeepsAChangeAfterItsPlan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, records := problem.NewReporter(nil), consistency.NewRouter(storetest.NewFake(), storetest.NewFake())
		guard := access.New(access.Config{}, records, peernet.New("", log), log, nil)
		store := appconfig.New(records, guard, appconfig.DefaultLimits(), log, nil)
		records.Listen(store.Changed)
		runtest.Start(t, store.Run)
		k, reads := naming.ServiceKey{Namespace: naming.DefaultNamespace, Group: "G", Name: "a"}, 0
		file := bundle.File{Group: k.Group, DataID: k.Name, Content: func() (_ string, err error) {
			reads++
			if reads == 2 { // the first read was for the plan
				_, err = store.Set(t.Context(), k, appconfig.Config{Content: "theirs"}, appconfig.Write{})
			}
			return "mine", err
		}}
		query := api.ImportQuery{Namespace: k.Namespace, Policy: api.PolicyOverwrite}
		change := Change{
			Store: store, Options: query.ImportOptions,
			AllowWrite: func(naming.ServiceKey) error { return nil }, MayRead: func(naming.ServiceKey) bool { return true },
		}

		_, err := change.Import(t.Context(), records.Direct(), &bundle.Bundle{Files: []bundle.File{file}}, query)
		require.ErrorIs(t, err, appconfig.ErrChanged)
		stored, err := store.Get(t.Context(), k)
		require.NoError(t, err)
		require.Equal(t, "theirs", stored.Content)
	})
}
