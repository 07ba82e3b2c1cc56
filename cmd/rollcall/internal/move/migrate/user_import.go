package migrate

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/crypto/bcrypt"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/account"
	"rollcall/internal/admin"
	"rollcall/internal/endpoint"
)

// ImportUsers copies the accounts of a Nacos server. It calls note for what it renames or leaves out.
func ImportUsers(ctx context.Context, from admin.NacosAccounts, to *admin.Client, note func(string, ...any)) (UserResult, error) {
	i := &userImport{from: from, to: to, note: note}
	err := i.run(ctx)
	return i.result, err
}

// userImport copies the accounts of a Nacos server.
type userImport struct {
	from   admin.NacosAccounts
	to     *admin.Client
	note   func(format string, args ...any)
	users  []api.User // here, before the import
	roles  []api.Role // the same
	result UserResult

	directories []string // the names of the LDAP providers here

	known    map[string]string       // the names here of the roles that stay as they are, by their names at Nacos
	imported map[string]importedRole // all roles, in the same way

	dryRun bool
	rules  struct{ missing, present int } // here, before the import
}

// UserResult counts the users of an import.
type UserResult struct {
	All     int `json:"all"`
	Copied  int `json:"copied"`
	Same    int `json:"same"`
	LeftOut int `json:"leftOut"` // users, passwords and rules
}

// Write prints the result as one line.
func (r UserResult) Write(w io.Writer) {
	same := ""
	if r.Same > 0 {
		same = fmt.Sprintf("; here already with their roles: %d", r.Same)
	}
	cli.Printf(w, "copied %d of %d users%s\n", r.Copied, r.All, same)
}

func (i *userImport) leaveOut(format string, args ...any) {
	i.result.LeftOut++
	i.note(format, args...)
}

func (i *userImport) run(ctx context.Context) (err error) {
	i.users, err = i.to.CallForm(ctx, endpoint.ListUsers, endpoint.AccountsQuery{Consistent: true})
	if err != nil {
		return err
	}
	i.roles, err = i.to.CallForm(ctx, endpoint.ListRoles, endpoint.AccountsQuery{Consistent: true})
	if err != nil {
		return err
	}
	i.directories, err = findDirectories(ctx, i.to)
	if err != nil {
		return err
	}
	i.imported, err = i.copyRoles(ctx)
	if err != nil {
		return err
	}
	i.result.All = len(i.from.Users)
	for _, u := range i.from.Users {
		var own []importedRole
		for _, r := range i.from.Roles {
			if r.User == u.Name {
				own = append(own, i.imported[r.Name])
			}
		}
		i.copyUser(ctx, u.Name, u.Hash, own)
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

func (i *userImport) copyUser(ctx context.Context, name, hash string, own []importedRole) {
	why := unusablePassword(hash)
	if why != "" {
		hash = ""
	}
	var roles, withRules []string
	for _, r := range own {
		roles = append(roles, r.name)
		if !r.empty {
			withRules = append(withRules, r.name)
		}
	}
	at := slices.IndexFunc(i.users, func(u api.User) bool { return u.Name == name })
	if strings.HasPrefix(name, ldapPrefix) && (at < 0 || !i.users[at].Password) {
		i.replaceLDAPUser(name, withRules)
		return
	}
	if at >= 0 {
		missing := slices.DeleteFunc(withRules, func(r string) bool { return slices.Contains(i.users[at].Roles, r) })
		if len(missing) > 0 {
			i.leaveOut("user %s exists here and stays as it is, without the roles %s: see `rollcall user grant`", name, strings.Join(missing, ", "))
		} else {
			i.result.Same++
		}
		if !i.users[at].Password {
			i.noPassword(name, why)
		}
		return
	}
	if hash == "" { // the server then accepts only roles that exist
		roles = withRules
	}
	if strings.TrimSpace(name) != name { // the server would trim it to the name of somebody else
		i.leaveOut("user %q is left out: its name has spaces", name)
		return
	}
	if err := account.CheckName("username", name); err != nil {
		i.leaveOut("user %s is left out: %v", name, err)
		return
	}
	if !i.dryRun {
		if err := i.to.AddUser(ctx, name, "", hash, roles, true); err != nil {
			i.leaveOut("user %s is left out: %v", name, err)
			return
		}
	}
	i.result.Copied++
	i.noPassword(name, why)
}

// noPassword names a user whose password was not copied, if there is a reason.
func (i *userImport) noPassword(name, why string) {
	if why != "" {
		i.leaveOut("user %s has no password here, because %s: set one with `rollcall user password %[1]s`", name, why)
	}
}

// unusablePassword returns why the password of a user must not be copied, or nothing.
func unusablePassword(hash string) string {
	const slowest = 14 // Nacos uses the cost 10; each step doubles the time of a login
	switch cost, err := bcrypt.Cost([]byte(hash)); {
	case err != nil || cost > slowest:
		return "the other server gives no usable hash of it"
	case bcrypt.CompareHashAndPassword([]byte(hash), []byte("nacos")) == nil:
		return "it has the default Nacos password, which everybody knows"
	}
	return ""
}
