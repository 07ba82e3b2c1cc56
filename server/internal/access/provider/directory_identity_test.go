package provider

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/testing/providertest"
)

// withAnna returns a directory in which anna has the password "right", and its provider dir.
func withAnna(t *testing.T, settings string) (*providertest.Directory, *Set) {
	t.Helper()
	d := providertest.NewDirectory(t)
	d.SetUser("anna", "right")
	return d, newSet(t, nil, d.Settings("dir"), patient, settings)
}

func logInAnna(t *testing.T, s *Set) api.ProviderIdentity {
	t.Helper()
	id, err := s.CheckPassword(t.Context(), "anna", "right")
	require.NoError(t, err)
	return id
}

func TestDirectory_ID_IsSpelledAsByItsTools(t *testing.T) {
	for attribute, value := range map[string]string{
		"entryUUID":  "00112233-4455-6677-8899-AABBCCDDEEFF",
		"objectGUID": "\x33\x22\x11\x00\x55\x44\x77\x66\x88\x99\xaa\xbb\xcc\xdd\xee\xff",
	} {
		d, s := withAnna(t, "")
		d.SetAttribute("anna", attribute, value)
		require.Equal(t, "00112233-4455-6677-8899-aabbccddeeff", logInAnna(t, s).ID, attribute)
	}
}

func TestDirectory_NameOfTwoEntries_GivesNoGroups(t *testing.T) {
	d, s := withAnna(t, "  group-base: dc=example\n")
	d.SetUser("admins", "")
	d.SetAttribute("admins", "memberUid", "adam")
	d.SetAttribute("anna", "uid", "anna", "adam")
	require.Equal(t, []string{"admins"}, logInAnna(t, s).Groups)
	d.SetUser("Adam", "other")
	id := logInAnna(t, s)
	require.Empty(t, id.Groups)
	require.True(t, id.SubjectShared)
}

func TestDirectory_RangedMemberOf_GivesAllGroups(t *testing.T) {
	d, s := withAnna(t, "")
	var groups []string
	for n := range 3001 {
		groups = append(groups, fmt.Sprintf("g%04d", n))
	}
	d.SetUser("anna", "right", groups...)
	require.Equal(t, groups, logInAnna(t, s).Groups)
}

func TestDirectory_FilterWithSID_FindsTheTokenGroups(t *testing.T) {
	d, s := withAnna(t, "  group-base: dc=example\n  group-filter: (objectSid={sid})\n")
	for group, sid := range map[string]string{"primary": "\x01\x00*", "nested": "\x01\xff)", "other": "\x01\x00a"} {
		d.SetUser(group, "")
		d.SetAttribute(group, "objectSid", sid)
	}
	_, err := s.CheckPassword(t.Context(), "anna", "right")
	require.ErrorContains(t, err, "cannot read tokenGroups")
	d.SetAttribute("anna", "tokenGroups", "\x01\x00*", "\x01\xff)")
	require.Equal(t, []string{"nested", "primary"}, logInAnna(t, s).Groups)
}

func TestDirectory_Fingerprint_IsThatOfRelease040(t *testing.T) {
	s := newSet(t, nil, "dir:\n  type: ldap\n  servers: ldaps://127.0.0.1\n  bind-dn: cn=a\n  user-base: dc=a\n",
		"  bind-password-file: "+providertest.File(t, "s"))
	require.Equal(t, []string{"dir:c999145b8ca6"}, s.Fingerprints())
}
