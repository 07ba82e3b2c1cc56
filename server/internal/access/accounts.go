package access

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"rollcall/internal/account"

	"golang.org/x/crypto/bcrypt"

	"rollcall/api"
	"rollcall/consistency"
	"rollcall/internal/config/approval"
	"rollcall/internal/text/printable"
	"rollcall/naming"
	"rollcall/server/internal/access/provider"
)

// Collections of persistent records.
const (
	collectionUsers   = "users"   // by name
	collectionRoles   = "roles"   // by name
	collectionSecrets = "secrets" // of applications, by the hash of the secret
	collectionKeys    = "keys"    // that sign tokens, by number
)

// userRecord is a person or an application.
type userRecord struct {
	Password string          `json:"password,omitempty"` // bcrypt hash; empty: logs in with secrets only
	Roles    map[string]bool `json:"roles,omitempty"`
	Disabled bool            `json:"disabled,omitempty"`
	Logins   string          `json:"logins"` // random; another one ends all logins with the password
}

// login identifies the password with which somebody has logged in.
func (u userRecord) login() string {
	sum := sha256.Sum256([]byte(u.Password + u.Logins))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// roleRecord holds rules as "action resource", so that each is a field that can be set alone. An older version
// ignores the bindings, keeps them when it changes a rule, and deletes them with the role.
type roleRecord struct {
	Rules    map[string]bool `json:"rules,omitempty"`
	Bindings map[string]bool `json:"bindings,omitempty"` // see bindingField
}

func splitRule(text string) (resource, action string) {
	action, resource, _ = strings.Cut(text, " ")
	return resource, action
}

func userKey(name string) consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionUsers, Name: name}
}

func roleKey(name string) consistency.RecordKey {
	return consistency.RecordKey{Collection: collectionRoles, Name: name}
}

// random returns a text of 256 random bits.
func random() string {
	b := make([]byte, 32)
	_, _ = rand.Read(b) // never fails
	return base64.RawURLEncoding.EncodeToString(b)
}

// Accounts changes users and roles. Changes count on all nodes within moments. Errors are
// *naming.InvalidError for a wrong request, or those of package consistency. Every scope of a decision has the
// accounts.
type Accounts struct {
	router    *consistency.Router
	providers *provider.Set
	uses      sync.Map // of useRecord, by the ID of a secret
}

func invalid(field, text string) error {
	return &naming.InvalidError{Fault: naming.FaultAccount, Field: field, Text: text}
}

// nameError returns the error for the name of a user or a role. The text continues the name.
func nameError(rule naming.Rule, field, name, text string) *naming.InvalidError {
	return &naming.InvalidError{Fault: naming.FaultAccount, Field: field, Rule: rule, Value: name, Text: fmt.Sprintf("%s is %q: %s", field, naming.Clip(name), text)}
}

func userUnknown(name string) *naming.InvalidError {
	return nameError(naming.RuleUnknown, "username", name, "there is no such user. "+seeUsers)
}

const seeUsers = "See `rollcall user list`"

// Limits of what is stored. They do not apply to removals.
const (
	maxResource = 2048   // bytes; the longest namespace, group and service fit
	maxRoles    = 1000   // of a user
	maxRules    = 10_000 // of a role
	hashLength  = 60     // of bcrypt
)

func checkRoleCount(count int) error {
	if count > maxRoles {
		return invalid("role", fmt.Sprintf("a user can have %d roles: put the rules into fewer", maxRoles))
	}
	return nil
}

// hash returns the hash of a password. Hashes of Nacos are accepted as they are.
func hash(password string) (string, error) {
	switch {
	case password == "":
		return "", invalid("password", "password is empty")
	case strings.HasPrefix(password, secretPrefix):
		return "", invalid("password", "password begins with "+secretPrefix+", as only secrets of applications do")
	case len(password) > 72: // the algorithm ignores the rest
		return "", invalid("password", "password has more than 72 bytes")
	}
	b, err := bcrypt.GenerateFromPassword([]byte(password), passwordCost())
	return string(b), err
}

// AddUser creates a user. Without a password it can only log in with secrets; see [Accounts.AddSecret].
func (a *Accounts) AddUser(ctx context.Context, name, password string, roles ...string) error {
	u := userRecord{Logins: random()}
	if password != "" {
		var err error
		if u.Password, err = hash(password); err != nil {
			return err
		}
	}
	return a.router.Decide(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		for _, role := range roles {
			if err := a.CheckRole(role); err != nil {
				return err
			}
		}
		return a.add(ctx, tx, name, u, roles)
	})
}

func checkHash(hash string) error {
	if _, err := bcrypt.Cost([]byte(hash)); err != nil || len(hash) != hashLength {
		return invalid("hash", "hash is no bcrypt hash: it must have 60 characters and begin with $2a$ or $2b$")
	}
	return nil
}

// ImportUser creates a user with a password hash of Nacos.
func (a *Accounts) ImportUser(ctx context.Context, name, hash string, roles ...string) error {
	if err := checkHash(hash); err != nil {
		return err
	}
	return a.add(ctx, a.router.Direct(), name, userRecord{Password: hash, Logins: random()}, roles)
}

func (a *Accounts) add(ctx context.Context, tx *consistency.Tx, name string, u userRecord, roles []string) error {
	if err := account.CheckName("username", name); err != nil {
		return err
	}
	if err := checkRoleCount(len(roles)); err != nil {
		return err
	}
	u.Roles = make(map[string]bool)
	for _, role := range roles {
		if err := account.CheckName("role", role); err != nil {
			return err
		}
		u.Roles[role] = true
	}
	value, _ := json.Marshal(u) // it has only texts and booleans
	err := tx.Update(ctx, consistency.Update{
		RecordKey: userKey(name), Value: value, IfVersion: new(uint64), With: []consistency.Update{closeAccess()},
	})
	if errors.Is(err, consistency.ErrConflict) {
		return nameError(naming.RuleExists, "username", name, "that user exists. Choose another name, or change it with `rollcall user password` or `rollcall user grant`")
	}
	return err
}

// CheckRole returns an error for the name of a role that does not exist.
func (a *Accounts) CheckRole(name string) error {
	if account.BuiltIn(name) != "" || a.router.Record(roleKey(name)).Version != 0 {
		return nil
	}
	granted := func(user consistency.Record) bool { return decode[userRecord](user).Roles[name] }
	if slices.ContainsFunc(a.records(collectionUsers), granted) { // the tools of Nacos grant roles that have no rules
		return nil
	}
	return nameError(naming.RuleUnknown, "role", name, "there is no such role. See `rollcall role list`, or create it with `rollcall role allow`")
}

// field returns a field with a value that always encodes.
func field(value any, path ...string) consistency.Field {
	b, _ := json.Marshal(value)
	return consistency.Field{Path: path, Value: b}
}

// ChangePassword replaces a password and ends the logins with the former one.
func (a *Accounts) ChangePassword(ctx context.Context, tx *consistency.Tx, name, password string) error {
	return a.EditUser(ctx, tx, name, UserEdit{Password: &password})
}

// PasswordDigests returns the passwords of an [api.Baseline].
func (a *Accounts) PasswordDigests() map[string]string {
	out := make(map[string]string)
	for _, r := range a.records(collectionUsers) {
		if hash := decode[userRecord](r).Password; hash != "" {
			out[r.Name] = fmt.Sprintf("%x", sha256.Sum256([]byte(hash)))
		}
	}
	return out
}

// DeleteUser deletes a user with its secrets. An unknown one is no error. The last administrator
// stays.
func (a *Accounts) DeleteUser(ctx context.Context, tx *consistency.Tx, name string) error {
	var deleted []string
	err := tx.UntilUnchanged(ctx, consistency.Everything, func(tx *consistency.Tx) error {
		kept, err := a.keepAdminBesides(ctx, name)
		if err != nil {
			return err
		}
		for _, s := range a.Secrets() {
			if s.User != name {
				continue
			}
			if err := deleteSecret(ctx, tx, s, kept); err != nil {
				return err
			}
			deleted = append(deleted, shortID(s.ID))
		}
		return tx.Update(ctx, consistency.Update{RecordKey: userKey(name), Delete: true, With: kept})
	})
	return partly("these tokens of the user were deleted", deleted, err)
}

// Grant gives a user a role that it lacks. The role need not exist.
func (a *Accounts) Grant(ctx context.Context, tx *consistency.Tx, name, role string) error {
	if err := tx.Include(consistency.Everything); err != nil {
		return err
	}
	if decode[userRecord](a.router.Record(userKey(name))).Roles[role] {
		err := nameError(naming.RuleExists, "role", role, "user "+name+" has it already. "+seeUsers)
		err.Detail = name
		return err
	}
	return a.EditUser(ctx, tx, name, UserEdit{Grant: []string{role}})
}

// Revoke takes a role from a user.
func (a *Accounts) Revoke(ctx context.Context, tx *consistency.Tx, name, role string) error {
	return a.EditUser(ctx, tx, name, UserEdit{Revoke: []string{role}})
}

// AddRule allows an action on resources to a role, which begins to exist with its first rule.
func (a *Accounts) AddRule(ctx context.Context, tx *consistency.Tx, role, resource, action string) error {
	if err := account.CheckName("role", role); err != nil {
		return err
	}
	if _, err := account.ParseRule(resource, action); err != nil {
		return err
	}
	if len(resource) > maxResource || printable.Text(resource) != resource {
		return invalid("resource", fmt.Sprintf("resource is %q: it must have at most %d bytes, and no control characters", naming.Clip(resource), maxResource))
	}
	if err := account.CheckNamespaceOf(resource); err != nil {
		return err
	}
	if rules := decode[roleRecord](a.router.Record(roleKey(role))).Rules; len(rules) >= maxRules && !rules[action+" "+resource] {
		return invalid("role", fmt.Sprintf("role %s has %d rules, which is the limit: replace some by one with *", role, len(rules)))
	}
	return tx.Update(ctx, consistency.Update{
		RecordKey: roleKey(role), Set: []consistency.Field{field(true, "rules", action+" "+resource)},
	})
}

// RemoveRule removes a rule of a role. An unknown one is no error.
func (a *Accounts) RemoveRule(ctx context.Context, tx *consistency.Tx, role, resource, action string) error {
	if !decode[roleRecord](a.router.Record(roleKey(role))).Rules[action+" "+resource] {
		return nil // the update would create the role
	}
	return tx.Update(ctx, consistency.Update{
		RecordKey: roleKey(role), Set: []consistency.Field{{Path: []string{"rules", action + " " + resource}}},
	})
}

// DeleteRole deletes the rules and the bindings of a role and takes it from all users. The last administrator stays,
// and so does a role whose members approve the changes of a namespace.
func (a *Accounts) DeleteRole(ctx context.Context, tx *consistency.Tx, role string) error {
	if _, err := a.keepAdmin(ctx, "role", role, func(adminLogin) bool { return role == account.RoleAdmin }); err != nil {
		return err
	}
	for _, r := range a.records(consistency.CollectionApproval) {
		if approval.Read(r).Approvers == role {
			return nameError(naming.RuleReserved, "role", role, "its members approve the changes in the namespace "+r.Name+
				". Choose other approvers first, with `rollcall namespace set "+r.Name+" --approvers ROLE`")
		}
	}
	const done = "these users have lost the role"
	var revoked []string
	for _, u := range a.Users() {
		if !slices.Contains(u.Roles, role) {
			continue
		}
		if err := a.Revoke(ctx, tx, u.Name, role); err != nil {
			return partly(done, revoked, err)
		}
		revoked = append(revoked, u.Name)
	}
	return partly(done, revoked, tx.Update(ctx, consistency.Update{RecordKey: roleKey(role), Delete: true}))
}

func (a *Accounts) records(collection string) []consistency.Record {
	return a.router.Records(naming.ServiceKey{}, collection)
}

// Users returns all users, sorted by name.
func (a *Accounts) Users() []api.User {
	out := []api.User{}
	for _, r := range a.records(collectionUsers) {
		u := decode[userRecord](r)
		roles := slices.AppendSeq([]string{}, maps.Keys(u.Roles))
		slices.Sort(roles)
		out = append(out, api.User{Name: r.Name, Roles: roles, Disabled: u.Disabled, Password: u.Password != ""})
	}
	return out
}

// Admins returns the names of the users that may do everything.
func (a *Accounts) Admins() (out []string) {
	for _, u := range a.Users() {
		if slices.Contains(u.Roles, account.RoleAdmin) {
			out = append(out, u.Name)
		}
	}
	return out
}

// Roles returns all roles with their rules, sorted by name: those that are built in, have rules, or
// belong to a user.
func (a *Accounts) Roles() []api.Role {
	rules := map[string][]api.Rule{account.RoleAdmin: nil, account.RoleOperator: nil, account.RoleMonitor: nil, account.RoleReader: nil, account.RoleWriter: nil}
	for _, u := range a.Users() {
		for _, role := range u.Roles {
			rules[role] = nil
		}
	}
	bindings := make(map[string][]api.Binding)
	for _, r := range a.records(collectionRoles) {
		stored := decode[roleRecord](r)
		rules[r.Name], bindings[r.Name] = nil, stored.bindings()
		for text := range stored.Rules {
			resource, action := splitRule(text)
			rules[r.Name] = append(rules[r.Name], api.Rule{Resource: resource, Action: action})
		}
	}
	out := make([]api.Role, 0, len(rules))
	for _, name := range slices.Sorted(maps.Keys(rules)) {
		list := append([]api.Rule{}, rules[name]...)
		slices.SortFunc(list, func(a, b api.Rule) int { return strings.Compare(a.Resource+a.Action, b.Resource+b.Action) })
		out = append(out, api.Role{Name: name, Rules: list, BuiltIn: account.BuiltIn(name), Bindings: bindings[name]})
	}
	return out
}
