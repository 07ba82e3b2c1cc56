package provider

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"

	"rollcall/internal/problem"
	"rollcall/internal/text/textfile"
)

const (
	// fetchInterval is the shortest time between two fetches for unknown keys, and the pause after a failed one.
	fetchInterval = 30 * time.Second
	// keysLifetime is the time after which a node notices that an issuer has withdrawn a key.
	keysLifetime = 10 * time.Minute
	// issuerTimeout is the default time limit of a request to an issuer.
	issuerTimeout = 10 * time.Second
	// maxResponse is the size limit of a response of an issuer in bytes.
	maxResponse = 4 << 20
)

// issuer is a provider that signs tokens.
type issuer struct {
	Config
	store  KeyStore
	log    *problem.Reporter
	client *http.Client
	ctx    context.Context // ends with [Set.Run]

	listeners      []func()
	sharesAudience bool        // the audience is also the client id of a provider of people
	triesPost      atomic.Bool // see [issuer.authStyle]

	discovered atomic.Pointer[oidc.Provider]
	keys       atomic.Pointer[keyState] // never nil
	fetching   singleflight.Group
	unknownIDs *rate.Limiter
	usedStates *lru.Cache[string, struct{}]
}

// storedKeys is the content of a [KeyStore].
type storedKeys struct {
	Issuer string          `json:"issuer"`
	Keys   json.RawMessage `json:"jwks,omitempty"` // none with a keys file
	Known  []string        `json:"known"`          // see [keyState]
}

// metadata has the fields of discovery that the library does not show.
type metadata struct {
	Keys        string   `json:"jwks_uri"`
	AuthMethods []string `json:"token_endpoint_auth_methods_supported"`
	SendsIssuer bool     `json:"authorization_response_iss_parameter_supported"`
}

func metadataOf(p *oidc.Provider) (m metadata) {
	_ = p.Claims(&m) // a field of the wrong type counts as missing
	return m
}

func newIssuer(ctx context.Context, c Config, store KeyStore, log *problem.Reporter) *issuer {
	i := &issuer{Config: c, store: store, log: log, ctx: ctx, unknownIDs: rate.NewLimiter(rate.Every(fetchInterval), 1)}
	i.client = &http.Client{
		Transport: transport{c}, Timeout: c.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // requests have credentials
	}
	i.usedStates, _ = lru.New[string, struct{}](10_000) // fails only for a size of 0
	i.keys.Store(i.load())
	return i
}

// load returns the keys with which the node starts. The first fetch replaces damaged ones, or reports them.
func (i *issuer) load() *keyState {
	var stored storedKeys
	content, err := i.store.Read(i.Name)
	if err != nil || json.Unmarshal(content, &stored) != nil || stored.Issuer != i.Issuer {
		stored = storedKeys{}
	}
	keys, err := parseKeySet(stored.Keys)
	if i.KeysFile != "" {
		keys, err = readKeysFile(i.KeysFile)
	}
	if err != nil && !errors.Is(err, errNoKeys) {
		return &keyState{}
	}
	return newKeyState(keys, stored.Known, time.Time{})
}

// transport reads the files of a provider for each request, so that they can be replaced.
type transport struct{ Config }

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" && !t.PlainText {
		return nil, errors.New("the URL has no TLS, and plain-text is not set")
	}
	config, err := t.tls()
	if err != nil {
		return nil, err
	}
	if t.TokenFile != "" {
		token, err := textfile.Line(t.TokenFile)
		if err != nil {
			return nil, fmt.Errorf("token-file: %w", err)
		}
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := (&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(r)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxResponse)
	}
	return response, err
}

func (i *issuer) maintain(ctx context.Context) {
	for {
		_, _, _ = i.fetching.Do("", func() (any, error) { return nil, i.fetch(ctx) }) // it is a condition
		for range keysLifetime / fetchInterval {
			select {
			case <-ctx.Done():
				return
			case <-time.After(fetchInterval):
			}
			if i.has(i.log, problem.ProviderDown) || i.has(i.log, problem.ProviderKeysUnwritten) {
				break
			}
		}
	}
}

// signer returns the thumbprint of the key that has signed a token. If no key fits, it waits for a fetch that is
// running or due.
func (i *issuer) signer(token *jose.JSONWebSignature, t *trace) (string, error) {
	tried := i.keys.Load()
	key := tried.signer(token)
	if key != "" && t == nil {
		return key, nil
	}
	_, err, _ := i.fetching.Do("", func() (any, error) {
		if t == nil && !i.unknownIDs.Allow() {
			return nil, nil
		}
		return nil, i.fetch(i.ctx)
	})
	keys, id := i.keys.Load(), token.Signatures[0].Header.KeyID
	if err != nil {
		t.step("cannot get the keys, so the last %d are used: %v", len(keys.keySet), err)
	} else {
		t.step("got the keys from %s: %d", cmp.Or(i.KeysFile, i.Issuer), len(keys.keySet))
	}
	if keys != tried {
		key = keys.signer(token)
	}
	switch {
	case key != "":
		return key, nil
	case len(keys.known) == 0:
		return "", fmt.Errorf("%w: this node has no keys of %s", ErrUnavailable, i.Name)
	case len(keys.matching(id)) == 0:
		return "", fmt.Errorf("the issuer has no key with the id %.64q", id)
	}
	return "", errors.New("failed to verify signature: no key of the issuer has signed the token")
}

// fetch replaces the keys, also on disk. After any error but errNoKeys the last keys stay.
func (i *issuer) fetch(ctx context.Context) error {
	began := time.Now()
	keys, content, err := i.read(ctx)
	if err == nil || errors.Is(err, errNoKeys) {
		i.keys.Store(newKeyState(keys, i.keys.Load().known, began))
		for _, fn := range i.listeners {
			fn()
		}
		i.report(i.log, problem.ProviderKeysUnwritten, i.save(content))
	}
	if ctx.Err() == nil {
		i.report(i.log, problem.ProviderDown, err)
	}
	return err
}

// read returns the present keys, and the response that has them.
func (i *issuer) read(ctx context.Context) (keySet, []byte, error) {
	if i.KeysFile != "" {
		keys, err := readKeysFile(i.KeysFile)
		return keys, nil, err
	}
	content, err := i.download(ctx)
	if err != nil {
		return nil, nil, err
	}
	keys, err := parseKeySet(content)
	if err != nil {
		err = fmt.Errorf("the response of jwks_uri %w", err)
	}
	return keys, content, err
}

// save stores the keys if they have changed.
func (i *issuer) save(content []byte) error {
	encoded, _ := json.Marshal(storedKeys{i.Issuer, content, i.keys.Load().known}) // the content is JSON
	if last, _ := i.store.Read(i.Name); bytes.Equal(last, encoded) {
		return nil
	}
	return i.store.Write(i.Name, encoded)
}

func (i *issuer) download(ctx context.Context) ([]byte, error) {
	p, err := i.discover(ctx)
	if err != nil {
		return nil, err
	}
	found := metadataOf(p)
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, found.Keys, nil)
	if err != nil {
		return nil, fmt.Errorf("jwks_uri: %w", err)
	}
	response, err := i.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s responds with %s", found.Keys, response.Status)
	}
	return io.ReadAll(response.Body)
}

func (i *issuer) discover(ctx context.Context) (*oidc.Provider, error) {
	p, err := oidc.NewProvider(oidc.ClientContext(ctx, i.client), i.Issuer)
	if err != nil {
		return nil, fmt.Errorf("discovery at %s: %.300s", i.Issuer, err.Error()) // the error may have a whole page
	}
	i.discovered.Store(p)
	return p, nil
}
