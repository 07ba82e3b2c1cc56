package provider

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-ldap/ldap/v3"

	"rollcall/api"
	"rollcall/internal/problem"
)

var errNoEntry = errors.New("the directory has no such user")

// directory is an LDAP provider. Each login has a connection of its own.
type directory struct {
	Config
	log     *problem.Reporter
	refused *refusals
	first   atomic.Int64 // index of the server that logins use until it fails

	mu       sync.Mutex
	failures []error // of the last contact with each server
}

func newDirectory(c Config, refused *refusals, log *problem.Reporter) *directory {
	return &directory{Config: c, log: log, refused: refused, failures: make([]error, len(c.Servers))}
}

// HasDirectory reports whether [Set.CheckPassword] can succeed.
func (s *Set) HasDirectory() bool { return len(s.directories) > 0 }

// CheckPassword returns the identity with a name and a password. The first directory that has the name decides;
// PROVIDER/NAME chooses one. An unavailable directory ends the search, because it may have the name.
func (s *Set) CheckPassword(ctx context.Context, name, password string) (api.ProviderIdentity, error) {
	if !s.HasDirectory() {
		return api.ProviderIdentity{}, errNoEntry
	}
	id, err := s.checkPassword(ctx, name, password, nil)
	if key := s.refused.key(name, password); err == nil {
		s.refused.Remove(key)
	} else if !errors.Is(err, ErrUnavailable) {
		s.refused.Add(key, refusal{at: time.Now(), err: err})
	}
	return id, err
}

func (s *Set) checkPassword(ctx context.Context, name, password string, t *trace) (api.ProviderIdentity, error) {
	for _, d := range s.directories {
		if own, ok := strings.CutPrefix(name, d.Name+"/"); ok {
			return d.check(ctx, own, password, t)
		}
	}
	for _, d := range s.directories {
		if id, err := d.check(ctx, name, password, t); !errors.Is(err, errNoEntry) {
			return id, err
		}
	}
	return api.ProviderIdentity{}, errNoEntry
}

func (d *directory) check(ctx context.Context, name, password string, t *trace) (id api.ProviderIdentity, err error) {
	switch {
	case password == "":
		return id, errors.New("the password is empty") // a directory would take it for an anonymous bind
	case name == "" || len(name) > maxSubject:
		return id, errNoEntry
	}
	return d.search(ctx, name, t, func(conn *ldap.Conn, entry *ldap.Entry) error {
		return d.bindUser(conn, entry, password)
	})
}

// verifier decides whether the entry of a user is accepted.
type verifier func(*ldap.Conn, *ldap.Entry) error

// search asks one server after another about a user, until one is available.
func (d *directory) search(
	ctx context.Context, name string, t *trace, v verifier,
) (id api.ProviderIdentity, err error) {
	n := int(d.first.Load())
	for range d.Servers {
		id, err = d.ask(ctx, d.Servers[n], name, t, v)
		d.record(ctx, n, err)
		if !errors.Is(err, ErrUnavailable) {
			d.first.Store(int64(n))
			break
		}
		t.step("%s: %v", d.Servers[n], err)
		n = (n + 1) % len(d.Servers)
	}
	return id, err
}

func unavailable(action string, err error) error {
	return fmt.Errorf("%w: %s: %w", ErrUnavailable, action, err)
}

// ask searches as the service account, and then verifies the user. The timeout applies to all of it.
func (d *directory) ask(
	ctx context.Context, server, name string, t *trace, v verifier,
) (id api.ProviderIdentity, err error) {
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	defer func() {
		if errors.Is(err, ErrUnavailable) && ctx.Err() != nil {
			err = fmt.Errorf("%w: no response within %v", ErrUnavailable, d.Timeout)
		}
	}()
	conn, err := d.connect(ctx, server)
	if err != nil {
		return id, unavailable("connect", err)
	}
	defer func() { _ = conn.Close() }()
	t.step("connected to %s", server)
	if err := d.bindService(conn, server); err != nil {
		return id, unavailable("bind as "+d.BindDN+" with bind-password-file", err)
	}
	t.step("bound as the service account %s", d.BindDN)
	entry, err := d.findUser(conn, name, t)
	if err != nil {
		return id, err
	}
	id, err = d.identity(conn, entry, t)
	if err == nil {
		err = v(conn, entry)
	}
	if err != nil {
		return api.ProviderIdentity{}, err
	}
	t.step("bound as %s", entry.DN)
	return id, nil
}

// connect returns a connection that fails when ctx ends.
func (d *directory) connect(ctx context.Context, server string) (*ldap.Conn, error) {
	config, err := d.tls()
	if err != nil {
		return nil, err
	}
	u, _ := url.Parse(server) // ReadFile has checked it
	secure, port := u.Scheme == "ldaps", ldap.DefaultLdapPort
	if secure {
		port = ldap.DefaultLdapsPort
	}
	config.ServerName = u.Hostname()
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = raw.Close() })
	stream := raw
	if secure {
		client := tls.Client(raw, config)
		if err := client.HandshakeContext(ctx); err != nil {
			return nil, err
		}
		stream = client
	}
	conn := ldap.NewConn(stream, secure)
	conn.Start()
	if secure || bool(d.PlainText) {
		return conn, nil
	}
	if err := conn.StartTLS(config); err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("StartTLS: %w", err)
	}
	return conn, nil
}

func fillFilter(filter, name, dn string) string {
	return strings.NewReplacer("{name}", ldap.EscapeFilter(name), "{dn}", ldap.EscapeFilter(dn)).Replace(filter)
}

func (d *directory) findUser(conn *ldap.Conn, name string, t *trace) (*ldap.Entry, error) {
	filter := fillFilter(d.UserFilter, name, "")
	t.step("searching %s for %s", d.UserBase, filter)
	found, err := conn.Search(&ldap.SearchRequest{
		BaseDN: d.UserBase, Scope: ldap.ScopeWholeSubtree, SizeLimit: 2, Filter: filter,
		Attributes: append(accountState(), d.NameAttribute, "memberOf", "entryUUID", "objectGUID",
			"userAccountControl", "accountExpires", "nsAccountLock"),
	})
	switch {
	case ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded), err == nil && len(found.Entries) > 1:
		return nil, errors.New("several entries match: narrow user-base or user-filter")
	case err != nil:
		return nil, unavailable("search user-base", err)
	case len(found.Entries) == 0:
		return nil, errNoEntry
	}
	t.step("found %s", found.Entries[0].DN)
	return found.Entries[0], nil
}
