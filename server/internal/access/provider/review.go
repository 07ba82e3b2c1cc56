package provider

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"rollcall/api"
	"rollcall/internal/problem"
)

// passwordSkew is the time by which the clock of a directory may be ahead when it dates a new password.
const passwordSkew = 5 * time.Second

// Review checks earlier logins again, without their credentials. It makes each request only once, and sends none to a
// provider that is down. Not safe for concurrent use.
type Review struct {
	set      *Set
	accounts map[[2]string]account // by provider and name
	asked    map[string]bool       // issuers
}

// account is the result of a search for a user.
type account struct {
	id          api.ProviderIdentity
	passwordSet time.Time // zero: unknown
	err         error
}

// NewReview returns a review of the present state of the providers.
func (s *Set) NewReview() *Review {
	return &Review{s, make(map[[2]string]account), make(map[string]bool)}
}

// DownSince returns the time since which all contacts with a provider have failed.
func (s *Set) DownSince(provider string) (since time.Time, down bool) {
	named := func(about problem.Subject) bool { return about.Name == provider }
	found := s.log.Table.Select(problem.ProviderDown, named)
	if len(found) == 0 {
		return since, false
	}
	return found[0].Since, true
}

// Answers reports whether an issuer is up. One with a keys file is never contacted.
func (r *Review) Answers(ctx context.Context, provider string) bool {
	for _, i := range r.set.issuers {
		if i.Name != provider || i.KeysFile != "" || r.asked[provider] || i.has(i.log, problem.ProviderDown) {
			continue
		}
		r.asked[provider] = true
		if err := i.checkUp(ctx); err != nil && ctx.Err() == nil {
			i.report(i.log, problem.ProviderDown, err) // the next fetch ends it
		}
	}
	_, down := r.set.DownSince(provider)
	return !down
}

// checkUp also sends an empty request to the token endpoint, because a cache may serve the keys during an outage.
func (i *issuer) checkUp(ctx context.Context) error {
	if _, err := i.download(ctx); err != nil {
		return err
	}
	endpoint := i.discovered.Load().Endpoint().TokenURL
	if endpoint == "" {
		return nil
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, nil)
	if err != nil {
		return fmt.Errorf("token_endpoint: %w", err)
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	response, err := i.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	// An empty request may cause 500.
	if response.StatusCode >= http.StatusBadGateway || response.StatusCode == http.StatusTooManyRequests {
		return fmt.Errorf("%s responds with %s", endpoint, response.Status)
	}
	return nil
}

// Confirm returns the present identity of a user who logged in to a directory with a name at some time. Any error but
// [ErrUnavailable] means that the same login would fail now.
func (r *Review) Confirm(
	ctx context.Context, was api.ProviderIdentity, name string, at time.Time,
) (api.ProviderIdentity, error) {
	key := [2]string{was.Provider, name}
	a, known := r.accounts[key]
	if !known {
		a = r.set.account(ctx, was.Provider, strings.TrimPrefix(name, was.Provider+"/"))
		r.accounts[key] = a
	}
	switch {
	case a.err != nil:
		return was, a.err
	case was.ID != "" && was.ID != cmp.Or(a.id.ID, was.ID):
		return was, errors.New("the name belongs to another entry of the directory")
	case a.passwordSet.After(at.Add(passwordSkew)):
		return was, errors.New("the password has changed in the directory")
	}
	return a.id, nil
}

func (s *Set) account(ctx context.Context, provider, name string) (a account) {
	n := slices.IndexFunc(s.directories, func(d *directory) bool { return d.Name == provider })
	if _, down := s.DownSince(provider); down || n < 0 {
		return account{err: ErrUnavailable}
	}
	a.id, a.err = s.directories[n].search(ctx, name, nil, func(_ *ldap.Conn, entry *ldap.Entry) error {
		a.passwordSet = passwordSet(entry)
		if disabled(entry) {
			return errors.New("the directory has disabled the account")
		}
		return nil
	})
	return a
}

func passwordSet(entry *ldap.Entry) time.Time {
	if at, err := ber.ParseGeneralizedTime([]byte(entry.GetEqualFoldAttributeValue("pwdChangedTime"))); err == nil {
		return at
	}
	return windowsTime(entry.GetEqualFoldAttributeValue("pwdLastSet"))
}

// disabled reads the marks of Active Directory, OpenLDAP and 389 Directory Server. It ignores a lockout after wrong
// passwords, which anybody can cause.
func disabled(entry *ldap.Entry) bool {
	const accountDisable, lockedByAdministrator = 2, "000001010000Z"
	value := entry.GetEqualFoldAttributeValue
	flags, _ := strconv.Atoi(value("userAccountControl")) // 0 if there is none
	expires := windowsTime(value("accountExpires"))
	expired := !expires.IsZero() && time.Now().After(expires)
	return flags&accountDisable != 0 || expired ||
		value("pwdAccountLockedTime") == lockedByAdministrator || strings.EqualFold(value("nsAccountLock"), "true")
}

// windowsTime reads intervals of 100 ns since 1601. It returns zero for 0 and for a missing value.
func windowsTime(text string) time.Time {
	const secondsBefore1970 = 11_644_473_600
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n <= 0 {
		return time.Time{}
	}
	return time.Unix(n/1e7-secondsBefore1970, 0)
}
