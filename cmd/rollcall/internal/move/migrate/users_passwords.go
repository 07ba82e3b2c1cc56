package migrate

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/account"
	"rollcall/internal/endpoint"
	"rollcall/internal/text/hint"
)

// readPasswords reads the digests of the password hashes at both sides.
func (a *accountSync) readPasswords(ctx context.Context) error {
	here, err := a.Rollcall.Call(ctx, endpoint.GetBaseline, api.BaselineQuery{}, nil)
	if err != nil {
		return err
	}
	a.passwordsHere, a.passwordsThere = here.Passwords, make(map[string]string)
	for name, hash := range a.hashes {
		if hash != "" {
			a.passwordsThere[name] = fmt.Sprintf("%x", sha256.Sum256([]byte(hash)))
		}
	}
	if a.nacos.rollcall {
		there, err := a.Nacos.Call(ctx, endpoint.GetBaseline, api.BaselineQuery{}, nil)
		if err != nil {
			return err
		}
		a.passwordsThere = there.Passwords
	}
	return nil
}

// comparePassword returns false if the password of a user is an obstacle. Hashes have a salt, so different hashes may
// be of the same password. It therefore checks which side has changed since the baseline.
func (a *accountSync) comparePassword(name string) bool {
	s, there, here := userSubject(name), a.passwordsThere[name], a.passwordsHere[name]
	now := digest(there) + " " + digest(here)
	if there == here && here != "" {
		a.base.set(now, itemPassword, name)
		return true
	}
	lastThere, lastHere, known := strings.Cut(a.base.get(itemPassword, name), " ")
	changedThere, changedHere := known && lastThere != digest(there), known && lastHere != digest(here)
	why := unusablePassword(a.hashes[name])
	copyable, fix := why == "" && !a.Back, a.command("user password", name)
	if copyable {
		fix = a.replaceUser(name)
	} else if a.Back {
		fix = "set it at the Nacos server"
	}
	switch {
	case copyable && a.DryRun && slices.Contains(a.ReplaceUsers, name):
		a.find(s, ResultToCopy, "its password would be replaced", "")
	case here == "" && a.Back: // it has tokens
		return true
	case here == "" && copyable:
		a.find(s, ResultDifferent, "it has no password in Rollcall", fix)
	case here == "":
		a.find(s, ResultDifferent, "it has no password in Rollcall, because "+why, fix)
	case there == "":
		a.find(s, ResultNotice, "its password is not compared, because "+why, "")
		return true
	case changedHere && !changedThere && a.Back:
		a.find(s, ResultDifferent, "its password was changed in Rollcall", fix)
	case changedHere && !changedThere && copyable:
		a.find(s, ResultDifferent, "its password was changed in Rollcall", "set it at the source too, and run "+fix)
	case changedHere && !changedThere:
		a.find(s, ResultDifferent, "its password was changed in Rollcall", "set it at the source too")
	case changedThere && !changedHere && a.Back:
		a.find(s, ResultNotice, "its password was changed at the Nacos server, and stays", "")
	case changedThere && (!changedHere || copyable):
		a.find(s, ResultDifferent, "its password was changed at the source", fix)
	default:
		a.base.set(now, itemPassword, name)
		a.find(s, ResultNotice, "its password was set at each side, and may differ", "if it does: "+fix)
		return true
	}
	return false
}

// replaceUser returns the command that gives Rollcall a user with its password of the source.
func (a *accountSync) replaceUser(name string) string {
	return a.Command + " --replace-user " + hint.Quote(name)
}

// replacePasswords copies the passwords that the user has asked for.
func (a *accountSync) replacePasswords(ctx context.Context) error {
	for _, name := range a.ReplaceUsers {
		hash, there := a.hashes[name]
		_, here := a.users[name]
		switch {
		case !there:
			a.find(userSubject(name), ResultDifferent, "the source has no such user", "correct --replace-user")
		case a.ownOperatorRole(name) != "":
			role := a.ownOperatorRole(name)
			a.find(userSubject(name), ResultDifferent,
				"its password stays: it has the role "+role+" only in Rollcall, and may be another person",
				"give the user another name at the source, or run "+a.command("user revoke", name, role))
		case here && a.writing && a.passwordsHere[name] != a.passwordsThere[name] && unusablePassword(hash) == "":
			if err := a.Rollcall.DoForm(ctx, endpoint.ChangeUser, endpoint.UserChange{User: name, Hash: hash}); err != nil {
				return err
			}
			a.copied[kindUsers]++
		}
	}
	return nil
}

// ownOperatorRole returns an operating role that a user has only in Rollcall; empty: none. Copying the password
// would give that role to the user of the source, who may be another person.
func (a *accountSync) ownOperatorRole(name string) string {
	roles := a.users[name].Roles
	if n := slices.IndexFunc(roles, runsRollcall); n >= 0 && !slices.Contains(a.grants[name], account.RoleAdmin) {
		return roles[n]
	}
	return ""
}
