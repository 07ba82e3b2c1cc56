package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/account"
	"rollcall/naming"
)

// secretPrefix begins the secret of each application, and no password.
const secretPrefix = "rc_"

// secretIDLength is that of a SHA-256 hash in hex. [userRecord.login] is shorter.
const secretIDLength = 64

// secretRecord is a secret with which an application logs in, as its password or token.
type secretRecord struct {
	User        string `json:"user,omitempty"`
	MadeMs      int64  `json:"madeMs"`
	Description string `json:"description,omitempty"`
	ExpiresMs   int64  `json:"expiresMs,omitempty"` // zero: never
	// ExpiredUser replaces User after the expiry. Nodes of 0.7.0, which ignore ExpiresMs, then refuse the secret too.
	ExpiredUser string `json:"expiredUser,omitempty"`
}

func (s secretRecord) owner() string { return cmp.Or(s.User, s.ExpiredUser) }

func (s secretRecord) expires() time.Time {
	if s.ExpiresMs == 0 {
		return time.Time{}
	}
	return time.UnixMilli(s.ExpiresMs)
}

func (s secretRecord) expired() bool { return s.ExpiredUser != "" || reached(s.expires()) }

// reached reports whether a time has come. The zero time never does.
func reached(at time.Time) bool { return !at.IsZero() && !time.Now().Before(at) }

func secretKey(id string) consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionSecrets, Name: id}
}

// shortID returns the beginning of an ID that `rollcall token list` shows. The ID is a hash, so the audit and the
// problems get no more of it.
func shortID(id string) string { return fmt.Sprintf("%.12s", id) }

// SecretTerms are the optional properties of a new secret.
type SecretTerms struct {
	Description string
	Expires     time.Time // zero: never
}

// AddSecret makes a secret for an application. It works as password and as token, until it is
// removed, and is not shown again.
func (a *Accounts) AddSecret(ctx context.Context, name string) (string, error) {
	return a.AddSecretWith(ctx, name, SecretTerms{})
}

// AddSecretWith is [Accounts.AddSecret] with a description or an expiry.
func (a *Accounts) AddSecretWith(ctx context.Context, name string, terms SecretTerms) (string, error) {
	if err := account.CheckDescription(terms.Description); err != nil {
		return "", err
	}
	secret := secretPrefix + random()
	id := account.TokenID(secret)
	record := secretRecord{User: name, MadeMs: time.Now().UnixMilli(), Description: terms.Description}
	if !terms.Expires.IsZero() {
		record.ExpiresMs = terms.Expires.UnixMilli()
	}
	fields, err := consistency.Fields(record)
	if err != nil {
		return "", err
	}
	err = a.router.Decide(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		if err := a.checkApplication(name); err != nil {
			return err
		}
		note := &consistency.Note{Key: secretKey(shortID(id)), After: audited(describeSecret(id, record))}
		return tx.Update(ctx, consistency.Update{RecordKey: secretKey(id), Set: fields, Note: note})
	})
	if err != nil {
		return "", err
	}
	return secret, nil
}

// checkApplication returns an error unless a user can get a secret.
func (a *Accounts) checkApplication(name string) error {
	r := a.router.Record(userKey(name))
	switch u := decode[userRecord](r); {
	case r.Version == 0:
		return userUnknown(name)
	case u.Password != "":
		return nameError(naming.RuleReserved, "username", name,
			"that user logs in with a password, and a token would outlast its reset. Give the application a name of its own")
	case u.Disabled:
		return nameError(naming.RuleReserved, "username", name,
			"that application is disabled, so a token would not work. Enable it first with `rollcall user enable`")
	}
	return nil
}

// audited returns the fields of a secret for the audit.
func audited(s api.Secret) map[string]string {
	fields := map[string]string{"user": s.User}
	if s.Description != "" {
		fields["description"] = s.Description
	}
	if !s.Expires.IsZero() {
		fields["until"] = s.Expires.UTC().Format(time.RFC3339)
	}
	return fields
}

func deleteSecret(ctx context.Context, tx *consistency.Tx, s api.Secret, conditions []consistency.Update) error {
	note := &consistency.Note{Key: secretKey(shortID(s.ID)), Before: audited(s)}
	return tx.Update(ctx, consistency.Update{RecordKey: secretKey(s.ID), Delete: true, Note: note, With: conditions})
}

// RemoveSecret removes the secret with an id that begins with a text.
func (a *Accounts) RemoveSecret(ctx context.Context, tx *consistency.Tx, id string) error {
	return tx.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		found := slices.DeleteFunc(a.Secrets(), func(s api.Secret) bool { return !strings.HasPrefix(s.ID, id) })
		text := "id is '" + naming.Clip(id) + "': it must be the beginning of the id of one token, see `rollcall token list`"
		switch {
		case id == "" || len(found) > 1:
			return invalid("id", text)
		case len(found) == 0:
			return absent("id", text)
		}
		kept, err := a.keepAdmin(ctx, "id", id, func(l adminLogin) bool { return l.secret == found[0].ID })
		if err != nil {
			return err
		}
		return deleteSecret(ctx, tx, found[0], kept)
	})
}

// Secrets returns the secrets of all applications without their texts, including those that have expired.
func (a *Accounts) Secrets() []api.Secret {
	out := []api.Secret{}
	for _, r := range a.records(collectionSecrets) {
		s := describeSecret(r.Name, decode[secretRecord](r))
		if use := a.lastUse(s.ID); use.AtMs != 0 {
			s.LastUsed = time.UnixMilli(use.AtMs)
			s.LastFrom = use.From
		}
		out = append(out, s)
	}
	return out
}

func describeSecret(id string, s secretRecord) api.Secret {
	return api.Secret{
		ID: id, User: s.owner(), Made: time.UnixMilli(s.MadeMs), Description: s.Description, Expires: s.expires(),
	}
}
