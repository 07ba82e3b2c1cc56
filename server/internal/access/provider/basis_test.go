package provider

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/internal/testing/providertest"
)

func basisAt(t *testing.T, s *Set, token string) Basis {
	t.Helper()
	w, err := s.VerifyToken(t.Context(), token)
	require.NoError(t, err)
	return w.Basis
}

func TestWithdrawn_ByAnEmptyKeySet_ButNotByAnOutage(t *testing.T) {
	issuer := providertest.NewIssuer(t)
	for _, c := range []struct {
		status    int
		body      string
		withdrawn bool
	}{
		{200, `{"keys":[]}`, true},
		{200, `{"keys":null}`, true},
		{200, `{"error":"busy"}`, false},
		{200, "<html>", false},
		{503, `{"keys":[]}`, false},
		{0, "", false},
	} {
		store := memoryStore{}
		s := newSet(t, store, issuer.Workloads("ci"))
		b := basisAt(t, s, issuer.Token(nil))
		replace(s.issuer("ci"), "/keys", c.status, c.body)
		require.Error(t, s.issuer("ci").fetch(t.Context()))
		require.Equal(t, c.withdrawn, s.Withdrawn("ci", b, time.Now()), c)
		require.Equal(t, c.withdrawn, newSet(t, store, issuer.Workloads("ci")).Withdrawn("ci", b, time.Now()), c)
	}
}

func TestWithdrawn_KeyThatTheNodeNeverHad_NeedsALaterFetch(t *testing.T) {
	issuer := providertest.NewIssuer(t)
	node := func() *Set { return newSet(t, memoryStore{}, issuer.Workloads("ci")) }
	behind, joined, earlier := node(), node(), time.Now().Add(-time.Minute)
	old := basisAt(t, behind, issuer.Token(nil))
	issuer.RotateKey()
	require.False(t, joined.Withdrawn("ci", old, earlier))
	fresh := basisAt(t, joined, issuer.Token(nil))
	require.True(t, joined.Withdrawn("ci", old, earlier))
	require.False(t, behind.Withdrawn("ci", fresh, time.Now()))
	require.False(t, joined.Withdrawn("ci", Basis{}, earlier), "a token of 0.4.0")
}

func TestWithdrawn_FromAKeysFile_WithoutKeyIDs(t *testing.T) {
	issuer, store, path := providertest.NewIssuer(t), memoryStore{}, providertest.File(t)
	rotate := func() string {
		issuer.RotateKey()
		key, err := issuer.PublicKey().MarshalJSON()
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(path, []byte(`{"keys":[`+string(key)+"]}"), 0o600))
		return issuer.Sign(claims{"kid": ""}, nil)
	}
	restart := func() *Set { return newSet(t, store, issuer.Workloads("ci"), "  keys-file: ", path) }
	token := rotate()
	s := restart()
	first := basisAt(t, s, token)
	second := basisAt(t, s, rotate())
	require.True(t, s.Withdrawn("ci", first, time.Now()))
	require.False(t, restart().Withdrawn("ci", second, time.Now()))
	rotate()
	require.True(t, restart().Withdrawn("ci", second, time.Now()))
}
