package provider

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/providertest"
)

func TestDirectory_LastGoodServer_ComesFirst(t *testing.T) {
	first, second := providertest.NewDirectory(t), providertest.NewDirectory(t)
	first.SetUser("anna", "right") // without tokenGroups, which fails the server
	second.SetUser("anna", "right")
	second.SetAttribute("anna", "tokenGroups", "a")
	const groups = "  group-base: dc=example\n  group-filter: (objectSid={sid})\n"
	s := newSet(t, nil, second.Settings("dir", first.URL), patient, groups)
	for range 3 {
		logInAnna(t, s)
	}
	require.EqualValues(t, 1, first.Connections.Load())

	first.SetAttribute("anna", "tokenGroups", "a")
	second.SetAttribute("anna", "tokenGroups")
	for range 3 {
		logInAnna(t, s)
	}
	require.EqualValues(t, 4, second.Connections.Load())
}

func TestDirectory_RefusedAccount_WorksAgainWithoutAChange(t *testing.T) {
	for _, c := range []struct{ message, attribute, cause string }{
		{"AcceptSecurityContext error, data 775, v4563", "lockoutTime", "locked the account"},
		{"AcceptSecurityContext error, data 530, v4563", "logonHours", "refuses the account"},
		{"no", "lockoutTime", "locked the account"},
		{"no", "pwdAccountLockedTime", "locked the account"},
	} {
		d, s := withAnna(t, "")
		d.SetAttribute("anna", c.attribute, "1")
		d.Refuse("anna", c.message)
		_, err := s.CheckPassword(t.Context(), "anna", "right")
		d.Refuse("anna", "")
		logInAnna(t, s)
		require.ErrorContains(t, err, c.cause)
	}
}

func TestDirectory_OutdatedServicePassword_IsSentOnce(t *testing.T) {
	d, s := withAnna(t, "")
	file := s.configs[0].BindPasswordFile
	right, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, []byte("outdated"), 0o600))
	failedBinds := func() int64 {
		errCh := make(chan error, 16)
		for range cap(errCh) {
			go func() {
				_, err := s.CheckPassword(t.Context(), "anna", "right")
				errCh <- err
			}()
		}
		for range cap(errCh) {
			require.ErrorIs(t, <-errCh, ErrUnavailable)
		}
		return d.FailedBinds.Load()
	}
	require.EqualValues(t, 1, failedBinds())
	require.EqualValues(t, 1, failedBinds())
	require.NoError(t, os.Chtimes(file, time.Time{}, time.Unix(1, 0)))
	require.EqualValues(t, 2, failedBinds(), "touch asks for another attempt")
	require.NoError(t, os.WriteFile(file, right, 0o600))
	logInAnna(t, s)
}

func TestDirectory_WrongPassword_IsResentOnlyWithoutFailuresOnRecord(t *testing.T) {
	for attribute, binds := range map[string]int64{"pwdFailureTime": 1, "badPwdCount": 1, "description": 2} {
		d, s := withAnna(t, "")
		d.SetAttribute("anna", "pwdLastSet", "1")
		for range 2 {
			_, err := s.CheckPassword(t.Context(), "anna", "next")
			require.Error(t, err)
			d.SetAttribute("anna", attribute, "1")
			for _, key := range s.refused.Keys() {
				r, _ := s.refused.Get(key)
				r.at = r.at.Add(-resendInterval)
				s.refused.Add(key, r)
			}
		}
		require.Equal(t, binds, d.FailedBinds.Load(), attribute)

		d.SetUser("anna", "next")
		_, err := s.CheckPassword(t.Context(), "anna", "next")
		require.NoError(t, err)
		_, err = s.LastRefusal("anna", "next")
		require.NoError(t, err)
	}
}
