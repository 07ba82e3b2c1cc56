package provider

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/internal/text/printable"
	"rollcall/naming"
)

// Any other error of a login means that the credentials are not valid.
var (
	ErrUnavailable = errors.New("the identity provider is unavailable")
	ErrExpired     = errors.New("the token has expired")
)

// Set has the providers of a node. The zero value has none. Safe for concurrent use.
type Set struct {
	configs     []Config
	issuers     []*issuer
	directories []*directory
	refused     *refusals
	log         *problem.Reporter
	endFetches  context.CancelFunc // a fetch of keys is shared, so it outlives the request that began it
}

// KeyStore keeps the last keys of each issuer between the runs of a node.
type KeyStore interface {
	Read(provider string) ([]byte, error)
	Write(provider string, content []byte) error
}

// New returns the providers of [ReadFile].
func New(configs []Config, store KeyStore, log *problem.Reporter) *Set {
	log = log.With("component", "provider")
	fetches, cancel := context.WithCancel(context.Background())
	s := &Set{configs: configs, refused: newRefusals(), log: log, endFetches: cancel}
	for _, c := range configs {
		if c.Type == api.ProviderLDAP {
			s.directories = append(s.directories, newDirectory(c, s.refused, log))
		} else {
			i := newIssuer(fetches, c, store, log)
			i.findSharedAudience(configs)
			s.issuers = append(s.issuers, i)
		}
	}
	return s
}

// Run fetches the keys of the issuers, and retries failed LDAP servers, until ctx ends.
func (s *Set) Run(ctx context.Context) {
	var wg sync.WaitGroup
	for _, i := range s.issuers {
		wg.Go(func() { i.maintain(ctx) })
	}
	for _, d := range s.directories {
		wg.Go(func() { d.maintain(ctx) })
	}
	<-ctx.Done()
	s.endFetches()
	wg.Wait()
}

// Empty reports whether there is no provider.
func (s *Set) Empty() bool { return len(s.configs) == 0 }

// Unavailable returns the providers whose last contact with this node has failed.
func (s *Set) Unavailable() (names []string) {
	for _, c := range s.configs {
		if c.has(s.log, problem.ProviderDown) {
			names = append(names, c.Name)
		}
	}
	return names
}

// report sets a condition of the provider to the result of an attempt.
func (c Config) report(log *problem.Reporter, k *problem.Kind, err error) {
	k.Set(log, problem.Named(c.Name), err, "provider", c.Name)
}

// has reports whether the provider has a condition.
func (c Config) has(log *problem.Reporter, k *problem.Kind) bool {
	return len(log.Table.Select(k, func(about problem.Subject) bool { return about.Name == c.Name })) > 0
}

// List returns the providers, sorted by name.
func (s *Set) List() []api.Provider {
	out := []api.Provider{}
	for _, c := range s.configs {
		out = append(out, api.Provider{Name: c.Name, Type: c.Type, ConsoleURL: c.ConsoleURL})
	}
	return out
}

// Fingerprints returns NAME:HASH for each provider. The hash covers its settings, but not its files.
func (s *Set) Fingerprints() (out []string) {
	for _, c := range s.configs {
		out = append(out, c.Name+":"+c.fingerprint())
	}
	return out
}

// Type returns the type of a provider; empty if there is none with the name.
func (s *Set) Type(name string) string {
	if n := slices.IndexFunc(s.configs, func(c Config) bool { return c.Name == name }); n >= 0 {
		return s.configs[n].Type
	}
	return ""
}

// Require returns a [*naming.InvalidError] unless a provider exists, and has the type if one is given.
func (s *Set) Require(name, wanted string) error {
	var names []string
	for _, c := range s.configs {
		if wanted == "" || c.Type == wanted {
			names = append(names, c.Name)
		}
	}
	if slices.Contains(names, name) {
		return nil
	}
	fault, next := "this node has no such provider", "Start the nodes with --providers-file"
	if wanted != "" {
		fault += " of type " + wanted
	}
	if len(names) > 0 {
		next = "Choose one of " + strings.Join(names, ", ")
	}
	return &naming.InvalidError{
		Fault: naming.FaultAccount, Rule: naming.RuleUnknown, Field: "provider", Value: name,
		Text: fmt.Sprintf("provider is %q: %s. %s", naming.Clip(name), fault, next),
	}
}

// Test makes a login at a provider that exists, and returns its steps. The password of a workload is its token.
func (s *Set) Test(ctx context.Context, l api.Login) (id api.ProviderIdentity, steps []string, err error) {
	t := &trace{steps: []string{}}
	switch s.Type(l.Provider) {
	case api.ProviderOIDC:
		id, err = s.issuer(l.Provider).finish(ctx, l, t)
	case api.ProviderJWT:
		var w Workload
		w, err = s.issuer(l.Provider).workload(ctx, l.Password, t)
		id = w.ProviderIdentity
	default:
		id, err = s.checkPassword(ctx, l.Provider+"/"+strings.TrimPrefix(l.User, l.Provider+"/"), l.Password, t)
	}
	return id, t.steps, err
}

func (s *Set) issuer(name string) *issuer {
	return s.issuers[slices.IndexFunc(s.issuers, func(i *issuer) bool { return i.Name == name })]
}

// trace collects the steps of a login. A nil one drops them.
type trace struct{ steps []string }

func (t *trace) step(format string, args ...any) {
	if t != nil {
		t.steps = append(t.steps, printable.Text(fmt.Sprintf(format, args...)))
	}
}

// Length limits in bytes.
const (
	maxSubject = 512 // so that a token fits into a cookie
	maxName    = 200 // so that PROVIDER/NAME is a valid author of a configuration
)

// newIdentity makes a name fit for logs, and sorts the groups.
func newIdentity(provider, subject, name string, groups []string) (api.ProviderIdentity, error) {
	if subject == "" || len(subject) > maxSubject || printable.Text(subject) != subject {
		return api.ProviderIdentity{}, fmt.Errorf("the subject is %q: it must have 1 to %d bytes, and no control characters", naming.Clip(subject), maxSubject)
	}
	groups = append([]string{}, groups...)
	slices.Sort(groups)
	return api.ProviderIdentity{
		Provider: provider, Subject: subject, Name: printable.Clip(printable.Text(name), maxName), Groups: slices.Compact(groups),
	}, nil
}
