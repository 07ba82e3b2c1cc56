package provider

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/problem/problemtest"
	"rollcall/internal/testing/providertest"
)

const patient = "  timeout: 1m\n"

func TestCheckPassword_NamesAreEscapedAndSpelledByTheDirectory(t *testing.T) {
	d, second := providertest.NewDirectory(t), providertest.NewDirectory(t)
	d.SetUser("Anna", "right", "Team, Shop")
	second.SetUser("anna", "other")
	second.SetUser("李*(娜)", "right")
	s := newSet(t, nil, d.Settings("dir"), patient, second.Settings("second"), patient)
	for _, name := range []string{"anna", "ANNA", "dir/anna"} {
		id, err := s.CheckPassword(t.Context(), name, "right")
		require.NoError(t, err)
		require.Equal(t, api.ProviderIdentity{Provider: "dir", Subject: "Anna", Name: "Anna", Groups: []string{"Team, Shop"}}, id)
	}
	id, err := s.CheckPassword(t.Context(), "李*(娜)", "right")
	require.NoError(t, err)
	require.Equal(t, "second/李*(娜)", id.Provider+"/"+id.Name)
	_, err = s.CheckPassword(t.Context(), "second/anna", "other")
	require.NoError(t, err)
	for _, c := range [][2]string{{"*", "right"}, {"an*", "right"}, {"anna)(uid=*", "right"}, {"", "right"}, {"anna", ""}, {"anna", "other"}} {
		_, err := s.CheckPassword(t.Context(), c[0], c[1])
		require.Error(t, err, c)
		require.NotErrorIs(t, err, ErrUnavailable, c)
	}
}

func TestCheckPassword_RepeatedWrongPassword_IsSentAgainOnlyAfterAChange(t *testing.T) {
	d := providertest.NewDirectory(t)
	d.SetUser("anna", "old")
	s := newSet(t, nil, d.Settings("dir"), patient)
	for _, name := range []string{"anna", "anna", "Anna"} {
		_, err := s.CheckPassword(t.Context(), name, "new")
		require.Error(t, err)
	}
	require.EqualValues(t, 1, d.UserBinds.Load())
	d.SetUser("anna", "new")
	_, err := s.CheckPassword(t.Context(), "anna", "new")
	require.NoError(t, err)
}

func TestCheckPassword_ServerThatHangs_GivesWayToTheNext(t *testing.T) {
	hanging, d := providertest.NewDirectory(t), providertest.NewDirectory(t)
	hanging.Hangs.Store(true)
	d.SetUser("anna", "right")
	s := newSet(t, nil, d.Settings("dir", hanging.URL), "  timeout: 300ms\n")
	var steps []string
	require.Eventually(t, func() bool { // on a busy machine, the second server may time out too
		var err error
		_, steps, err = s.Test(t.Context(), api.Login{Provider: "dir", User: "anna", Password: "right"})
		return err == nil
	}, time.Minute, time.Millisecond)
	require.Contains(t, strings.Join(steps, "\n"), hanging.URL+": the identity provider is unavailable: no response within 300ms")
	require.True(t, problem.LDAPServerDown.Present(s.log))
	require.Empty(t, s.Unavailable())
	hanging.Hangs.Store(false)
	s.directories[0].Timeout = time.Minute
	s.directories[0].retry(t.Context())
	require.False(t, problem.LDAPServerDown.Present(s.log))

	// Without plain-text, no password is sent before StartTLS has succeeded.
	binds := d.UserBinds.Load()
	s = newSet(t, nil, strings.Replace(d.Settings("dir"), "plain-text: true", "timeout: 300ms", 1))
	_, err := s.CheckPassword(t.Context(), "anna", "right")
	require.ErrorIs(t, err, ErrUnavailable)
	require.Equal(t, binds, d.UserBinds.Load())
	require.Equal(t, []string{"dir"}, s.Unavailable())
}

func TestDirectory_ThatReturns_EndsItsProblemWithoutALogin(t *testing.T) {
	server := providertest.NewDirectory(t)
	log, status := problemtest.Part()
	d := newDirectory(newSet(t, nil, server.Settings("dir"), "  timeout: 10ms\n").configs[0], newRefusals(), log)
	server.Hangs.Store(true)
	_, err := d.check(t.Context(), "anna", "right", nil)
	require.ErrorIs(t, err, ErrUnavailable)
	p := problemtest.Await(t, status, api.ProblemProviderDown)
	require.Equal(t, "providers.down", p.TextMessage.Decode().Code)
	require.Equal(t, map[string]string{"node": "n1", "provider": "dir"}, p.TextMessage.Decode().Params)
	require.False(t, problem.LDAPServerDown.Present(log), "one cause has one row")

	server.Hangs.Store(false)
	d.Timeout = time.Minute
	d.retry(t.Context())
	problemtest.AwaitEnd(t, status, api.ProblemProviderDown)
	require.Zero(t, server.UserBinds.Load())

	d.BindDN = "cn=wrong"
	_, err = d.check(t.Context(), "anna", "right", nil)
	require.ErrorIs(t, err, ErrUnavailable)
	d.retry(t.Context())
	require.EqualValues(t, 1, server.UserBinds.Load(), "a refused password is not repeated")
}
