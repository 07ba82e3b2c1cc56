// Package providertest has identity providers on loopback for tests: an OpenID Connect issuer and an LDAP directory.
package providertest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
	"golang.org/x/oauth2"
)

// Audience is the client id, and the audience of the tokens of workloads.
const Audience = "rollcall"

const secret = "secret of the test"

// Claims are the content of a token. A nil value removes a default.
type Claims = map[string]any

// Issuer logs a browser in without a question, as the person of [Issuer.SetPerson]. It checks the client secret and
// PKCE, and accepts a code once.
type Issuer struct {
	*httptest.Server
	KeyFetches atomic.Int64
	t          testing.TB

	mu             sync.Mutex
	key            jose.JSONWebKey
	person, extras Claims
	announced      Claims
	codes          map[string]url.Values // the authorization requests
}

// NewIssuer starts an issuer whose person is anna, with the subject u1 and the group team-shop.
func NewIssuer(t testing.TB) *Issuer {
	t.Helper()
	i := &Issuer{t: t, codes: make(map[string]url.Values)}
	i.SetPerson(Claims{"sub": "u1", "preferred_username": "anna", "groups": []string{"team-shop"}}, nil)
	i.RotateKey()
	mux := http.NewServeMux()
	mux.HandleFunc("/authorize", i.authorize)
	mux.HandleFunc("/token", i.exchange)
	mux.HandleFunc("/.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		document := Claims{
			"issuer": i.URL, "authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token",
			"jwks_uri": i.URL + "/keys", "userinfo_endpoint": i.URL + "/userinfo",
		}
		i.mu.Lock()
		maps.Copy(document, i.announced)
		i.mu.Unlock()
		writeJSON(w, http.StatusOK, document)
	})
	mux.HandleFunc("/keys", func(w http.ResponseWriter, _ *http.Request) {
		i.KeyFetches.Add(1)
		writeJSON(w, http.StatusOK, jose.JSONWebKeySet{Keys: []jose.JSONWebKey{i.PublicKey()}})
	})
	mux.HandleFunc("/userinfo", func(w http.ResponseWriter, _ *http.Request) {
		i.mu.Lock()
		info := Claims{"sub": i.person["sub"]}
		maps.Copy(info, i.extras)
		i.mu.Unlock()
		writeJSON(w, http.StatusOK, info)
	})
	i.Server = httptest.NewServer(mux)
	t.Cleanup(i.Close)
	return i
}

func writeJSON(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value) // the client reports a broken response
}

// SetPerson sets the claims of the next ID tokens, and further ones of userinfo.
func (i *Issuer) SetPerson(person, userInfo Claims) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.person, i.extras = person, userInfo
}

// Announce sets further fields of the discovery document.
func (i *Issuer) Announce(fields Claims) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.announced = fields
}

// RotateKey replaces the only key.
func (i *Issuer) RotateKey() {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(i.t, err)
	i.mu.Lock()
	defer i.mu.Unlock()
	i.key = jose.JSONWebKey{Key: key, KeyID: rand.Text(), Use: "sig"}
}

// PublicKey returns the present key.
func (i *Issuer) PublicKey() jose.JSONWebKey {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.key.Public()
}

// Token returns a JWT. By default it is that of the subject job, for [Audience] and an hour.
func (i *Issuer) Token(changes Claims) string { return i.Sign(nil, changes) }

// Sign is [Issuer.Token] with further fields in the header.
func (i *Issuer) Sign(header, changes Claims) string {
	content := jwt.MapClaims{"iss": i.URL, "aud": Audience, "sub": "job", "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	maps.Copy(content, changes)
	maps.DeleteFunc(content, func(_ string, value any) bool { return value == nil })
	i.mu.Lock()
	defer i.mu.Unlock()
	token := jwt.NewWithClaims(jwt.SigningMethodES256, content)
	token.Header["kid"] = i.key.KeyID
	maps.Copy(token.Header, header)
	text, err := token.SignedString(i.key.Key)
	require.NoError(i.t, err)
	return text
}

// Callback returns the URL to which a browser would be sent from the URL of a login.
func (i *Issuer) Callback(login string) string {
	u, err := url.Parse(login)
	require.NoError(i.t, err)
	request, code := u.Query(), rand.Text()
	i.mu.Lock()
	defer i.mu.Unlock()
	i.codes[code] = request
	return request.Get("redirect_uri") + "?" + url.Values{"code": {code}, "state": {request.Get("state")}, "iss": {i.URL}}.Encode()
}

func (i *Issuer) authorize(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Location", i.Callback(r.URL.String()))
	w.WriteHeader(http.StatusFound)
}

func (i *Issuer) exchange(w http.ResponseWriter, r *http.Request) {
	code := r.PostFormValue("code")
	i.mu.Lock()
	request, person := i.codes[code], i.person
	delete(i.codes, code)
	i.mu.Unlock()
	if id, given, _ := r.BasicAuth(); id != Audience || given != url.QueryEscape(secret) ||
		request.Get("code_challenge") != oauth2.S256ChallengeFromVerifier(r.PostFormValue("code_verifier")) {
		writeJSON(w, http.StatusBadRequest, Claims{"error": "invalid_grant"})
		return
	}
	content := Claims{"nonce": request.Get("nonce")}
	maps.Copy(content, person)
	writeJSON(w, http.StatusOK, Claims{"access_token": "opaque", "token_type": "Bearer", "id_token": i.Token(content)})
}

// People returns the settings of a provider of type oidc. Further keys can be appended, indented by two spaces.
func (i *Issuer) People(name, consoleURL string) string {
	return fmt.Sprintf("%s:\n  type: oidc\n  issuer: %s\n  plain-text: true\n  client-id: %s\n  client-secret-file: %q\n  console-url: %s\n",
		name, i.URL, Audience, File(i.t, secret), consoleURL)
}

// Workloads is [Issuer.People] for the type jwt.
func (i *Issuer) Workloads(name string) string {
	return fmt.Sprintf("%s:\n  type: jwt\n  issuer: %s\n  plain-text: true\n  audience: %s\n", name, i.URL, Audience)
}

// File returns the path of a new file with some texts, such as the settings of providers.
func File(t testing.TB, texts ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(texts, "")), 0o600))
	return path
}
