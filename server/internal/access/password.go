package access

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"net/netip"
	"runtime"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/crypto/bcrypt"
	"golang.org/x/sync/singleflight"
	"golang.org/x/time/rate"
)

// passwords checks passwords. A check takes some 60 ms, so their number at the same time is
// limited, and results are remembered: some clients send their password with each request.
type passwords struct {
	key     []byte // of this process
	right   *lru.Cache[[sha256.Size]byte, *Caller]
	wrong   *lru.Cache[[sha256.Size]byte, struct{}] // of local users
	guesses *lru.Cache[netip.Prefix, *rate.Limiter]
	running singleflight.Group // identical checks share the result
	workCh  chan struct{}
	unknown func() []byte // hash for users who do not exist, so that they take as long

	directoryCh chan struct{} // like workCh, so that a directory that hangs delays no local user
}

// Limits of passwords. Those that were right before are never limited, so that nobody can keep
// others out by guessing.
const (
	rememberedPasswords = 10_000
	guessBurst          = 10              // wrong passwords of one address at once, and
	guessInterval       = 6 * time.Second // then one in this time
	passwordWait        = 2 * time.Second // for other checks
)

// Limited reports whether the login was not checked, because too many wrong passwords came from its address.
func (e *RefusedError) Limited() bool { return e == errGuesses }

func newPasswords() *passwords {
	p := &passwords{
		key: make([]byte, sha256.Size), workCh: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
		directoryCh: make(chan struct{}, directoryChecks),
		unknown: sync.OnceValue(func() []byte {
			hash, _ := bcrypt.GenerateFromPassword(nil, passwordCost()) // fails only for long passwords
			return hash
		}),
	}
	_, _ = rand.Read(p.key) // never fails
	p.right, _ = lru.New[[sha256.Size]byte, *Caller](rememberedPasswords)
	p.wrong, _ = lru.New[[sha256.Size]byte, struct{}](rememberedPasswords)
	p.guesses, _ = lru.New[netip.Prefix, *rate.Limiter](rememberedPasswords)
	return p
}

// check returns the caller with a name and a password. u is empty for an unknown user. accept makes the
// caller after a right password. from is the address of the sender.
func (p *passwords) check(ctx context.Context, u userRecord, name, password, from string, accept func() *Caller) (*Caller, *RefusedError) {
	sum := p.sum(name, u.login(), password) // with the stored password, so that a result ends with it
	if c, ok := p.right.Get(sum); ok {
		return c, nil
	}
	if p.wrong.Contains(sum) {
		return nil, errLogin
	}
	guesses := p.of(from)
	if guesses.Tokens() < 1 {
		return nil, errGuesses
	}
	resultCh := p.running.DoChan(string(sum[:]), func() (any, error) { return nil, p.compare(u.Password, password) })
	select {
	case result := <-resultCh:
		if why, refused := Refused(result.Err); refused {
			return nil, why
		}
		if result.Err != nil {
			if known, _ := p.wrong.ContainsOrAdd(sum, struct{}{}); !known { // callers that share a check have made one guess
				guesses.Allow()
			}
			return nil, errLogin
		}
		c := accept()
		p.right.Add(sum, c)
		return c, nil
	case <-ctx.Done():
		return nil, errBusy
	}
}

// sum returns the key of a remembered result. Valid names and logins have no line breaks.
func (p *passwords) sum(name, login, password string) [sha256.Size]byte {
	mac := hmac.New(sha256.New, p.key)
	_, _ = mac.Write([]byte(name + "\n" + login + "\n" + password))
	return [sha256.Size]byte(mac.Sum(nil))
}

func (p *passwords) compare(hash, password string) error {
	select {
	case p.workCh <- struct{}{}:
		defer func() { <-p.workCh }()
	case <-time.After(passwordWait):
		return errBusy
	}
	if hash == "" {
		_ = bcrypt.CompareHashAndPassword(p.unknown(), []byte(password))
		return errors.New("no password")
	}
	return bcrypt.CompareHashAndPassword([]byte(hash), []byte(password))
}

// of returns the limit of an address; those of one IPv6 network share it.
func (p *passwords) of(from string) *rate.Limiter {
	sender, _ := netip.ParseAddrPort(from)
	address, bits := sender.Addr().Unmap(), 32
	if address.Is6() {
		bits = 64
	}
	network, _ := address.Prefix(bits)
	limit, known := p.guesses.Get(network)
	if !known {
		limit = rate.NewLimiter(rate.Every(guessInterval), guessBurst)
		p.guesses.Add(network, limit)
	}
	return limit
}
