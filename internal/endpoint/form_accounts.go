//nolint:gochecknoglobals // the declarations are immutable
package endpoint

import (
	"time"

	"rollcall/api"
)

// Users and their secrets.
var (
	ListUsers    = Form[AccountsQuery, []api.User]{Method: "GET", Path: "users"}
	AddUser      = Form[NewUser, Text]{Method: "POST", Path: "users"}
	ChangeUser   = Form[UserChange, Text]{Method: "PUT", Path: "users/{user}"}
	RemoveUser   = Form[UserPath, Text]{Method: "DELETE", Path: "users/{user}"}
	GrantRole    = Form[GrantPath, Text]{Method: "PUT", Path: "users/{user}/roles/{role}"}
	RevokeRole   = Form[GrantPath, Text]{Method: "DELETE", Path: "users/{user}/roles/{role}"}
	ListSecrets  = Form[AccountsQuery, []api.Secret]{Method: "GET", Path: "secrets"}
	AddSecret    = Form[SecretOwner, NewSecret]{Method: "POST", Path: "secrets"}
	RemoveSecret = Form[SecretPath, Text]{Method: "DELETE", Path: "secrets/{id}"}
)

// Roles, the key for tokens, and refused callers.
var (
	ListRoles       = Form[AccountsQuery, []api.Role]{Method: "GET", Path: "roles"}
	AddRule         = Form[NewRule, Text]{Method: "PUT", Path: "roles/{role}"}
	RemoveRule      = Form[RuleRemoval, Text]{Method: "DELETE", Path: "roles/{role}"}
	ReplaceTokenKey = Form[KeyRotation, Text]{Method: "POST", Path: "keys"}
	ListRefused     = Form[AccountsQuery, []api.Refused]{Method: "GET", Path: "refused"}
)

// AccountsQuery is the query of the lists of users, roles, secrets and refused callers.
type AccountsQuery struct {
	Consistent bool `query:"consistent"`
}

// NewUser has the parameters of [AddUser]. A user without a password or a hash is an application.
type NewUser struct {
	Name     string `query:"username,required"`
	Password string `query:"password"`
	Hash     string `query:"hash"`
	Roles    string `query:"roles"` // separated by commas
	Force    bool   `query:"force"`
}

// UserPath names a user.
type UserPath struct {
	User string `path:"user"`
}

// UserChange has the parameters of [ChangeUser]. Absent values stay as they are.
type UserChange struct {
	UserPath
	Password *string `query:"password"`
	Hash     string  `query:"hash"`
	Logout   bool    `query:"logout"`
	Disabled *bool   `query:"disabled"`
}

// GrantPath names a user and a role.
type GrantPath struct {
	User string `path:"user"`
	Role string `path:"role"`
}

// SecretOwner names the application that gets a secret, and describes that secret.
type SecretOwner struct {
	User        string  `query:"username,required"`
	Description string  `query:"description"`
	TTL         *string `query:"ttl"` // such as 720h; nil: it never expires
}

// NewSecret is the result of [AddSecret].
type NewSecret struct {
	Secret  string    `json:"secret"`
	ID      string    `json:"id"`
	Expires time.Time `json:"expires,omitzero"`
}

// SecretPath names a secret by the beginning of its id.
type SecretPath struct {
	ID string `path:"id"`
}

// KeyRotation has the parameters of [ReplaceTokenKey]. With Now, all sessions end.
type KeyRotation struct {
	Now bool `query:"now"`
}

// NewRule has the parameters of [AddRule].
type NewRule struct {
	Role     string `path:"role"`
	Resource string `query:"resource,required"`
	Action   string `query:"action,required"`
}

// RuleRemoval names a rule of a role, or the whole role if Resource and Action are empty.
type RuleRemoval struct {
	Role     string `path:"role"`
	Resource string `query:"resource"`
	Action   string `query:"action"`
}
