package access

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/consistency"
)

// DescribeRestore completes the description of a record that a restore changes, if it is one of this package. A
// missing record is zero. It reports whether the change has an effect.
func DescribeRestore(d *api.BackupDifference, before, after consistency.Record) bool {
	had, has := granted(before), granted(after)
	d.Grants, d.Revokes = without(has, had), without(had, has)
	switch key := cmp.Or(before.RecordKey, after.RecordKey); key.Collection {
	case collectionUsers:
		was, is := decode[userRecord](before), decode[userRecord](after)
		d.Fields = slices.DeleteFunc(d.Fields, func(name string) bool { return name == "logins" })
		if d.Action == api.BackupAltered && !is.Disabled && is.Password != "" && was.login() != is.login() {
			if was.Password != is.Password {
				d.Grants = append(d.Grants, "previous password")
			}
			d.Grants = append(d.Grants, endedSessions)
		}
	case collectionSecrets:
		user := cmp.Or(decode[secretRecord](after).owner(), decode[secretRecord](before).owner())
		d.Name = user + " " + shortID(key.Name)
	case collectionKeys, consistency.CollectionDataKey:
		d.Fields = nil
		switch key {
		case keyKey(authorityKey):
			d.Name = "CA"
			if d.Action == api.BackupAltered {
				d.Grants = []string{otherCA}
			}
		case keyKey(nextAuthorityKey):
			d.Name = "new CA of a rotation"
			if issues(before.Value) || issues(after.Value) {
				d.Grants = []string{otherCA}
			}
		case consistency.DataKeyRecord():
			d.Name = "data key"
		default:
			d.Name = "signing key " + key.Name
			if after.Value != nil {
				d.Grants = []string{endedSessions}
			}
		}
		replaced := decode[keyRecord](before).MadeMs != decode[keyRecord](after).MadeMs // not only encrypted again
		return replaced || issues(before.Value) != issues(after.Value)
	case collectionLogouts:
		d.Kind, d.Name, d.Grants = "logout", fmt.Sprintf("%.8s", key.Name), []string{endedSessions}
		return after.Value == nil && decode[logoutRecord](before).ExpiresMs > time.Now().UnixMilli()
	case collectionIdentityLogouts:
		d.Kind, d.Fields = "logout", nil
		if decode[identityLogoutRecord](after).AtMs < decode[identityLogoutRecord](before).AtMs {
			d.Grants = []string{endedSessions}
		}
	case collectionLoginGroups, collectionIdentityNames, collectionSecretUses:
		return false
	}
	return true
}

const (
	endedSessions = "ended sessions"
	otherCA       = "a CA that TLS clients must trust"
)

// granted returns the access that a user, role or token gives.
func granted(r consistency.Record) map[string]bool {
	out := make(map[string]bool)
	add := func(prefix string, set map[string]bool) {
		for name := range set {
			if name == account.RoleAdmin {
				name = "admin"
			}
			out[prefix+name] = true
		}
	}
	switch r.Collection {
	case collectionUsers:
		if u := decode[userRecord](r); !u.Disabled {
			out["login"] = true
			add("role ", u.Roles)
		}
	case collectionRoles:
		role := decode[roleRecord](r)
		add("rule ", role.Rules)
		add("binding ", role.Bindings)
	case collectionSecrets:
		if !decode[secretRecord](r).expired() {
			out["login"] = true
		}
	}
	return out
}

// without returns the sorted members of a set that another one lacks.
func without(set, other map[string]bool) (out []string) {
	for name := range set {
		if !other[name] {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out
}
