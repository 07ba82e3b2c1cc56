package provider

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-ldap/ldap/v3"

	"rollcall/internal/problem"
)

// record takes the result of a contact with a server. It reports the provider if all its servers have failed, and
// otherwise each failed one.
func (d *directory) record(ctx context.Context, server int, err error) {
	if ctx.Err() != nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failures[server] = nil
	if errors.Is(err, ErrUnavailable) {
		d.failures[server] = fmt.Errorf("%s: %w", d.Servers[server], err)
	}
	var all error
	if !slices.Contains(d.failures, nil) {
		all = errors.Join(d.failures...)
	}
	d.report(d.log, problem.ProviderDown, all)
	for n, err := range d.failures {
		if all != nil {
			err = nil
		}
		problem.LDAPServerDown.Set(d.log, problem.Subject{Name: d.Servers[n], Source: d.Name}, err, "provider", d.Name)
	}
}

func (d *directory) maintain(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(fetchInterval):
			d.retry(ctx)
		}
	}
}

// retry searches the failed servers for a user who does not exist, so that their conditions end without a login.
// While no server works, it skips those that refuse our settings: a wrong password could lock the service account.
func (d *directory) retry(ctx context.Context) {
	d.mu.Lock()
	failures := slices.Clone(d.failures)
	d.mu.Unlock()
	anyWorks := slices.Contains(failures, nil)
	for n, last := range failures {
		if last != nil && (anyWorks || !refusesSettings(last)) {
			_, err := d.ask(ctx, d.Servers[n], rand.Text(), nil, func(*ldap.Conn, *ldap.Entry) error { return nil })
			d.record(ctx, n, err)
		}
	}
}

func refusesSettings(err error) bool {
	e, ok := errors.AsType[*ldap.Error](err)
	return ok && e.ResultCode < ldap.ErrorNetwork &&
		e.ResultCode != ldap.LDAPResultBusy && e.ResultCode != ldap.LDAPResultUnavailable
}
