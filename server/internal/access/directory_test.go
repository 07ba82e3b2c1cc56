package access

import (
	"strings"
	"testing"

	"rollcall/internal/account"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/testing/providertest"
	"rollcall/server/internal/access/provider"
)

func guardedByDirectory(t *testing.T, d *providertest.Directory) *Guard {
	t.Helper()
	configs, err := provider.ReadFile(providertest.File(t, d.Settings("dir"), "  timeout: 1m\n"))
	require.NoError(t, err)
	return guarded(t, func(c *Config) { c.Providers = provider.New(configs, nil, problem.NewReporter(nil)) })
}

func TestBindings_OfADirectory(t *testing.T) {
	const uuid = "00112233-4455-6677-8899-aabbccddeeff"
	type identity = api.ProviderIdentity
	d := providertest.NewDirectory(t)
	for _, c := range []struct {
		subject, group string
		id             identity
		applies        bool
	}{
		{"JÜRGEN-Ж", "", identity{Subject: "jürgen-ж"}, true},
		{"straße", "", identity{Subject: "straẞe"}, false},
		{"straẞe", "", identity{Subject: "straße"}, false},
		{"admin", "", identity{Subject: "admİn"}, false},
		{"kim", "", identity{Subject: "\u212aim"}, false},
		{"dave", "", identity{Subject: "dave", SubjectShared: true}, false},
		{"d*", "", identity{Subject: "dave", SubjectShared: true}, false},
		{"*", "", identity{Subject: "dave", SubjectShared: true}, true},
		{"id:" + strings.ToUpper(uuid), "", identity{ID: uuid, Subject: "dave", SubjectShared: true}, true},
		{"id:" + uuid, "", identity{Subject: "id:" + uuid}, false},
		{"id:" + uuid, "", identity{Subject: uuid}, false},
		{"0*", "", identity{ID: uuid, Subject: "dave"}, false},
		{"", "BU\u0308RO", identity{Groups: []string{"büro"}}, true},
		{"", "büro", identity{Groups: []string{"bu\u0308ro"}}, true},
		{"", "admins", identity{Groups: []string{"admİns"}}, false},
	} {
		t.Run(c.subject+c.group, func(t *testing.T) {
			g := guardedByDirectory(t, d)
			b := api.Binding{Provider: "dir", Subject: c.subject, Group: c.group}
			require.NoError(t, g.Bind(t.Context(), account.RoleWriter, b))
			c.id.Provider = "dir"
			require.Equal(t, c.applies, len(g.boundRoles(c.id)) > 0)
			if c.group != "" {
				b.Group = c.id.Groups[0]
				require.Equal(t, c.applies, g.Unbind(t.Context(), g.router.Direct(), account.RoleWriter, b) == nil)
			}
		})
	}
	for _, subject := range []string{"id:", "id:0011*"} {
		err := guardedByDirectory(t, d).Bind(t.Context(), account.RoleAdmin, api.Binding{Provider: "dir", Subject: subject})
		require.ErrorContains(t, err, "id:UUID", subject)
	}
}

func TestGuard_RepeatedDirectoryPassword_IsOneGuess(t *testing.T) {
	d := providertest.NewDirectory(t)
	d.SetUser("anna", "right")
	g := guardedByDirectory(t, d)
	for range 2 * guessBurst {
		for _, name := range []string{"anna", "unknown"} {
			require.Equal(t, errLogin, g.askDirectory(name, "outdated", elsewhere).rights().why)
		}
	}
	require.Equal(t, "dir/anna", g.askDirectory("anna", "right", elsewhere).Name)
	require.EqualValues(t, 1, d.FailedBinds.Load())
}
