package provider

import (
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/testing/providertest"
)

type memoryStore map[string][]byte

func (s memoryStore) Read(name string) ([]byte, error) { return s[name], nil }

func (s memoryStore) Write(name string, content []byte) error {
	s[name] = content
	return nil
}

// newSet returns providers that are not started, and so fetch keys only for tokens.
func newSet(t *testing.T, store memoryStore, settings ...string) *Set {
	t.Helper()
	configs, err := ReadFile(providertest.File(t, settings...))
	require.NoError(t, err)
	for n := range configs {
		if configs[n].Type != api.ProviderLDAP {
			configs[n].Timeout = time.Minute // for a busy machine
		}
	}
	return New(configs, store, problem.NewReporter(nil))
}

func TestVerifyToken_RefusesEachInvalidToken(t *testing.T) {
	issuer, other := providertest.NewIssuer(t), providertest.NewIssuer(t)
	s := newSet(t, memoryStore{}, issuer.Workloads("ci"), other.People("corp", "http://127.0.0.1/console/"))
	valid := issuer.Token(nil)
	w, err := s.VerifyToken(t.Context(), valid)
	require.NoError(t, err)
	require.Equal(t, api.ProviderIdentity{Provider: "ci", Subject: "job", Name: "job", Groups: []string{}}, w.ProviderIdentity)

	public, err := x509.MarshalPKIXPublicKey(issuer.PublicKey().Key)
	require.NoError(t, err)
	forged := func(method jwt.SigningMethod, key any) string {
		token := jwt.NewWithClaims(method, jwt.MapClaims{"iss": issuer.URL, "aud": providertest.Audience, "sub": "job", "exp": w.Expires.Unix()})
		token.Header["kid"] = issuer.PublicKey().KeyID
		text, err := token.SignedString(key)
		require.NoError(t, err)
		return text
	}
	with := func(claim string, value any) string { return issuer.Token(providertest.Claims{claim: value}) }
	changed := with("sub", "admin")
	for name, c := range map[string]struct{ token, want string }{
		"wrong audience":     {with("aud", "other"), "expected audience"},
		"no audience":        {with("aud", nil), "expected audience"},
		"wrong issuer":       {with("iss", issuer.URL+"/"), "no provider of type jwt has the issuer"},
		"ID token":           {other.Token(nil), "no provider of type jwt has the issuer"},
		"wrong signature":    {changed[:strings.LastIndex(changed, ".")] + valid[strings.LastIndex(valid, "."):], "failed to verify signature"},
		"key of another":     {other.Token(providertest.Claims{"iss": issuer.URL}), "no key with the id"},
		"public key as HMAC": {forged(jwt.SigningMethodHS256, public), "the algorithm of the token is HS256"},
		"algorithm none":     {forged(jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType), "the algorithm of the token is none"},
		"expired":            {with("exp", time.Now().Unix()-1), "the token has expired"},
		"no expiry":          {with("exp", nil), "no expiry"},
		"not yet valid":      {with("nbf", time.Now().Add(4*time.Minute).Unix()), "not valid before"},
		"no subject":         {with("sub", nil), "the subject is"},
		"forged log line":    {with("sub", "a\nb"), "no control characters"},
	} {
		_, err := s.VerifyToken(t.Context(), c.token)
		require.ErrorContains(t, err, c.want, name)
		require.NotErrorIs(t, err, ErrUnavailable, name)
	}
}

func TestVerifyToken_UnknownKeyID_FetchesOnce_AndKeysOutlastTheIssuer(t *testing.T) {
	issuer, store := providertest.NewIssuer(t), memoryStore{}
	verify := func(s *Set, token string) error {
		_, err := s.VerifyToken(t.Context(), token)
		return err
	}
	withdrawn := issuer.Token(nil)
	require.NoError(t, verify(newSet(t, store, issuer.Workloads("ci")), withdrawn))
	s := newSet(t, store, issuer.Workloads("ci"))
	issuer.RotateKey()
	rotated := issuer.Token(nil)
	require.NoError(t, verify(s, rotated))
	for range 5 {
		require.ErrorContains(t, verify(s, withdrawn), "no key with the id")
	}
	require.EqualValues(t, 2, issuer.KeyFetches.Load())

	issuer.Close()
	require.NoError(t, verify(newSet(t, store, issuer.Workloads("ci")), rotated))
	require.ErrorIs(t, verify(newSet(t, memoryStore{}, issuer.Workloads("ci")), rotated), ErrUnavailable)
	moved := newSet(t, store, strings.Replace(issuer.Workloads("ci"), issuer.URL, issuer.URL+"/new", 1))
	require.ErrorIs(t, verify(moved, issuer.Token(providertest.Claims{"iss": issuer.URL + "/new"})), ErrUnavailable, "keys of another issuer")
}

func TestVerifyToken_KeysFiles_TellClustersWithOneIssuerApart(t *testing.T) {
	east, west := providertest.NewIssuer(t), providertest.NewIssuer(t)
	public, err := x509.MarshalPKIXPublicKey(east.PublicKey().Key)
	require.NoError(t, err)
	key, err := west.PublicKey().MarshalJSON()
	require.NoError(t, err)
	const settings = ":\n  type: jwt\n  issuer: kubernetes\n  audience: rollcall\n  groups-claim: kubernetes.io.namespace\n  keys-file: "
	s := newSet(t, memoryStore{},
		"east", settings, providertest.File(t, string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}))),
		"\nwest", settings, providertest.File(t, `{"keys":[{"kty":"unknown"},`, string(key), "]}"))
	for name, issuer := range map[string]*providertest.Issuer{"east": east, "west": west} {
		w, err := s.VerifyToken(t.Context(), issuer.Token(providertest.Claims{"iss": "kubernetes", "kubernetes.io": map[string]string{"namespace": "shop"}}))
		require.NoError(t, err)
		require.Equal(t, api.ProviderIdentity{Provider: name, Subject: "job", Name: "job", Groups: []string{"shop"}}, w.ProviderIdentity)
		require.Zero(t, issuer.KeyFetches.Load())
	}
}
