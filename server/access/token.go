package access

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"rollcall/consistency"
)

// Sealer protects values on the disk and in backups with the secret of the cluster.
type Sealer interface {
	Protect(value []byte) []byte
	// Reveal returns a protected value. current is false if the secret was replaced since.
	Reveal(protected []byte) (value []byte, current, ok bool)
}

// claims are the content of a token. Login says with which password or secret its owner logged in,
// so that the token ends with that.
type claims struct {
	jwt.RegisteredClaims
	Login string `json:"ver"`
}

// keyRecord is a key that signs tokens, or with the number authorityKey the certificates of nodes.
type keyRecord struct {
	MadeMs int64  `json:"madeMs"`
	Secret []byte `json:"secret"` // protected
}

// signingKey is a key that this node can use.
type signingKey struct {
	number int
	made   time.Time
	secret []byte
}

const (
	// keyLifetime is the time after which the next key replaces a key.
	keyLifetime = 30 * 24 * time.Hour
	// keyDelay is the time from making a key to its first signature, in which all nodes get it.
	keyDelay = 20 * time.Second
	// keyInterval is the time between two looks at the keys.
	keyInterval = 10 * time.Second
)

// authorityKey is the number of the key that signs the certificates of nodes for their clients.
const authorityKey = 0

func keyKey(number int) consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionKeys, Name: strconv.Itoa(number)}
}

// keys returns the keys that sign tokens, the oldest first.
func (g *Guard) keys() []signingKey {
	all := g.allKeys()
	if len(all) > 0 && all[0].number == authorityKey {
		return all[1:]
	}
	return all
}

// allKeys returns the usable keys, sorted by number.
func (g *Guard) allKeys() []signingKey {
	change := g.changes.Load()
	if r := g.ring.Load(); r != nil && r.change == change {
		return r.keys
	}
	r, former := &ring{change: change}, g.ring.Load()
	for _, record := range g.records(collectionKeys) {
		number, err := strconv.Atoi(record.Name)
		if err != nil {
			continue // of a newer version
		}
		stored := decode[keyRecord](record)
		k := signingKey{number: number, made: time.UnixMilli(stored.MadeMs)}
		var ok bool
		if k.secret, _, ok = g.sealer.Reveal(stored.Secret); !ok && former != nil { // the secret of the cluster was removed too early
			for _, old := range former.keys {
				if old.number == number && old.made.Equal(k.made) {
					k.secret, ok = old.secret, true
				}
			}
		}
		if ok {
			r.keys = append(r.keys, k)
		}
	}
	slices.SortFunc(r.keys, func(a, b signingKey) int { return a.number - b.number })
	g.ring.Store(r)
	return r.keys
}

// ring is what allKeys returned last.
type ring struct {
	change uint64
	keys   []signingKey
}

// signer returns the key that signs now: the newest one that all nodes have.
func signer(keys []signingKey) (k signingKey, ok bool) {
	for _, next := range keys {
		if !ok || time.Since(next.made) > keyDelay {
			k, ok = next, true
		}
	}
	return k, ok
}

// renewalGrace is the time for which a token outlives its announced lifetime. The Java SDK checks every
// 5 s whether a fifteenth of the lifetime is left, so it renews a short-lived token late.
const renewalGrace = 10 * time.Second

// refusalInterval is the interval at which refused logins are answered, all together. This slows clients
// that retry without a pause, and waking up for each refusal would cost more than the refusal itself.
const refusalInterval = 250 * time.Millisecond

// Token is the result of a login.
type Token struct {
	Text  string
	TTL   time.Duration
	Admin bool
}

// Login checks a name and a password, or the secret of an application, and returns a token.
func (g *Guard) Login(ctx context.Context, name, password, from string) (Token, error) {
	c := g.byPassword(ctx, name, password, from)
	r := c.rights()
	if !r.why.Known {
		g.refusals.Add("wrong user or password", from)
		g.Audit("login", name, from, nil, r.why)
		select {
		case <-time.After(time.Until(time.Now().Truncate(refusalInterval).Add(refusalInterval))):
		case <-ctx.Done():
		}
		return Token{}, r.why
	}
	g.Audit("login", name, from, nil, nil)
	keys := g.keys()
	if len(keys) == 0 {
		if err := g.NewKey(ctx); err != nil {
			return Token{}, err
		}
		keys = g.keys()
	}
	k, ok := signer(keys)
	if !ok {
		return Token{}, errors.New("this node does not have the new key for tokens yet: try again")
	}
	now := time.Now()
	t := jwt.NewWithClaims(jwt.SigningMethodHS256, claims{jwt.RegisteredClaims{
		Subject: name, IssuedAt: jwt.NewNumericDate(now), ExpiresAt: jwt.NewNumericDate(now.Add(g.cfg.TokenTTL + renewalGrace)),
	}, c.login})
	t.Header["kid"] = strconv.Itoa(k.number)
	text, err := t.SignedString(k.secret)
	return Token{text, g.cfg.TokenTTL, r.admin}, err
}

// verify returns the caller with a token.
func (g *Guard) verify(token string) *Caller {
	var content claims
	var key consistency.RecordKey
	_, err := jwt.ParseWithClaims(token, &content, func(t *jwt.Token) (any, error) {
		for _, k := range g.keys() {
			if t.Header["kid"] == strconv.Itoa(k.number) {
				key = keyKey(k.number)
				return k.secret, nil
			}
		}
		return nil, jwt.ErrTokenSignatureInvalid
	}, jwt.WithValidMethods([]string{"HS256"}), jwt.WithExpirationRequired())
	switch {
	case err == nil:
		c := g.user(content.Subject, content.Login)
		c.expires = content.ExpiresAt.Time
		ofUser := c.find
		c.find = func() rights {
			if g.router.Record(key).Version == 0 {
				return rights{why: errSignature}
			}
			return ofUser()
		}
		return c
	case errors.Is(err, jwt.ErrTokenExpired):
		return g.refused(errExpired)
	case errors.Is(err, jwt.ErrTokenSignatureInvalid), errors.Is(err, jwt.ErrTokenUnverifiable):
		return g.refused(errSignature)
	}
	return g.refused(errToken)
}

// bySecret returns the application that has a secret.
func (g *Guard) bySecret(secret string) *Caller {
	id := secretID(secret)
	if s := decode[secretRecord](g.router.Record(secretKey(id))); s.User != "" {
		return g.user(s.User, id)
	}
	return g.refused(errToken)
}

// NewKey makes the next key for tokens. Those of the former keys stay valid.
func (g *Guard) NewKey(ctx context.Context) error {
	if err := g.router.WaitConsistent(ctx); err != nil {
		return err
	}
	number := 1
	for _, r := range g.records(collectionKeys) {
		if n, err := strconv.Atoi(r.Name); err == nil {
			number = max(number, n+1)
		}
	}
	secret := make([]byte, 32)
	_, _ = rand.Read(secret) // never fails
	return g.store(ctx, number, secret)
}

// store stores a new key, unless another node has done so.
func (g *Guard) store(ctx context.Context, number int, secret []byte) error {
	err := g.router.Set(ctx, keyKey(number), new(uint64), keyRecord{time.Now().UnixMilli(), g.sealer.Protect(secret)})
	if errors.Is(err, consistency.ErrConflict) {
		return g.router.WaitConsistent(ctx)
	}
	return err
}

// authority returns the key that signs the certificates of nodes, which begins to exist when it is needed.
func (g *Guard) authority(ctx context.Context) (secret []byte, made time.Time, err error) {
	for range 2 {
		if all := g.allKeys(); len(all) > 0 && all[0].number == authorityKey {
			return all[0].secret, all[0].made, nil
		}
		var key *ecdsa.PrivateKey
		if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err == nil {
			secret, err = key.Bytes()
		}
		if err == nil {
			err = g.store(ctx, authorityKey, secret)
		}
		if err != nil {
			return nil, made, err
		}
	}
	return nil, made, errors.New("this node does not have the new key yet: try again")
}

// Derive returns a key for other data that the cluster stores. It is derived from the authority's, which
// never changes. MakeAuthority must have been called on any node.
func (g *Guard) Derive(label string) ([]byte, error) {
	all := g.allKeys()
	if len(all) == 0 || all[0].number != authorityKey {
		return nil, errors.New("the key of the cluster is missing, or was encrypted with another secret: add the former one to --secret-file")
	}
	return hkdf.Key(sha256.New, all[0].secret, nil, label, sha256.Size)
}

// MakeAuthority makes the key of the authority unless there is one.
func (g *Guard) MakeAuthority(ctx context.Context) error {
	_, _, err := g.authority(ctx)
	return err
}

// ReplaceKeys makes a new key and deletes all others, which ends all logins.
func (g *Guard) ReplaceKeys(ctx context.Context) error {
	old := g.keys()
	if err := g.NewKey(ctx); err != nil {
		return err
	}
	for _, k := range old {
		if err := g.delete(ctx, keyKey(k.number)); err != nil {
			return err
		}
	}
	return nil
}

// careForKeys runs on the guard's goroutine. All nodes do the same, and one of them succeeds.
func (g *Guard) careForKeys() {
	ticker := time.NewTicker(keyInterval)
	defer ticker.Stop()
	for {
		select {
		case <-g.ctx.Done():
			return
		case <-ticker.C:
		}
		if err := g.renewKeys(g.ctx); err != nil && g.ctx.Err() == nil {
			g.log.Debug("renew the keys for tokens", "err", err)
		}
	}
}

// renewKeys replaces an old key, deletes those without valid tokens, and protects all with the
// present secret of the cluster.
func (g *Guard) renewKeys(ctx context.Context) error {
	if keys := g.keys(); len(keys) > 0 && time.Since(keys[len(keys)-1].made) > keyLifetime {
		return g.NewKey(ctx)
	}
	all := g.allKeys()
	for n, k := range all {
		r := g.router.Record(keyKey(k.number))
		var err error
		if k.number != authorityKey && n+1 < len(all) && time.Since(all[n+1].made) > keyDelay+g.cfg.TokenTTL+renewalGrace+keyInterval {
			err = g.router.Update(ctx, consistency.Update{RecordKey: r.RecordKey, Delete: true, IfVersion: &r.Version})
		} else if _, current, _ := g.sealer.Reveal(decode[keyRecord](r).Secret); !current {
			err = g.router.Set(ctx, r.RecordKey, &r.Version, keyRecord{k.made.UnixMilli(), g.sealer.Protect(k.secret)})
		}
		if err != nil && !errors.Is(err, consistency.ErrConflict) {
			return err
		}
	}
	return nil
}
