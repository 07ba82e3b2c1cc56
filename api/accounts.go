package api

import (
	"strconv"
	"time"
)

// User is a person or an application that can log in.
type User struct {
	Name     string   `json:"name"`
	Roles    []string `json:"roles"`
	Disabled bool     `json:"disabled"`
	Password bool     `json:"password"` // it has one; otherwise it logs in with secrets only
}

// UserQuery names a user.
type UserQuery struct {
	User string `query:"username,required"`
}

// NewUser is the body of POST /rollcall/v1/user. A user without a password is an application.
type NewUser struct {
	Password string    `json:"password,omitempty"`
	Roles    []string  `json:"roles,omitempty"`
	Token    *NewToken `json:"token,omitempty"` // the first one of an application
	Force    bool      `json:"force,omitempty"` // create the first user although clients have no credentials
}

// NewToken describes the token of a [NewUser].
type NewToken struct {
	Description string  `json:"description,omitempty"`
	TTL         *string `json:"ttl,omitempty"` // such as 720h; absent: it never expires
}

// UserCreated is the answer to a [NewUser].
type UserCreated struct {
	Token string `json:"token,omitempty"` // it is not shown again
}

// RolesChange is the body of PATCH /rollcall/v1/user/roles. Other roles of the user stay, and a repeat changes nothing.
type RolesChange struct {
	Grant  []string `json:"grant,omitempty"`
	Revoke []string `json:"revoke,omitempty"`
}

// Role is a role with its rules.
type Role struct {
	Name  string `json:"name"`
	Rules []Rule `json:"rules"`
	// BuiltIn describes the rights that the role has without rules; empty for a role that was created.
	BuiltIn string `json:"builtIn,omitempty"`
	// Bindings give the role to identities of providers.
	Bindings []Binding `json:"bindings,omitempty"`
	// UnknownNamespaces are those of its rules that nobody has created or used.
	UnknownNamespaces []UnknownNamespace `json:"unknownNamespaces,omitempty"`
}

// UnknownNamespace is a namespace of a rule that does not exist, which is often a typo.
type UnknownNamespace struct {
	ID         string `json:"id"`
	Suggestion string `json:"suggestion,omitempty"` // the namespace with that display name, or with a similar ID
}

// Warning describes the namespace for people.
func (u UnknownNamespace) Warning() string {
	text := "there is no namespace " + strconv.QuoteToASCII(u.ID) + " yet, so its rules allow nothing"
	if u.Suggestion == "" {
		return text
	}
	return text + ": did you mean the ID " + u.Suggestion + "?"
}

// Rule allows reading (r), writing (w) or both (rw) to the services that match a resource:
// NAMESPACE:GROUP:naming/SERVICE with * for any text.
type Rule struct {
	Resource string `json:"resource"`
	Action   string `json:"action"`
}

// Secret is the secret of an application. Its text is known only to the application.
type Secret struct {
	ID   string    `json:"id"`
	User string    `json:"user"`
	Made time.Time `json:"made"`

	Description string    `json:"description,omitempty"`
	Expires     time.Time `json:"expires,omitzero"` // zero: never
	// LastUsed is the time of the last request, login or open gRPC connection with the secret, even if that was refused.
	// A use at another node can take five minutes to appear. Zero: no use is recorded.
	LastUsed time.Time `json:"lastUsed,omitzero"`
	LastFrom string    `json:"lastFrom,omitempty"` // IP address of that use
}

// Refused is a caller with requests that a node has refused, or would have if it did not only observe.
type Refused struct {
	User       string    `json:"user"` // empty: without a valid login
	Address    string    `json:"address"`
	Agent      string    `json:"agent"`
	Reason     string    `json:"reason"`
	Permission string    `json:"permission"` // that the request needs
	Service    string    `json:"service"`
	Since      time.Time `json:"since"`
	Last       time.Time `json:"last"`
	Count      int       `json:"count"`
	Served     bool      `json:"served,omitempty"` // the node only observes such requests
}

// Refusal is an item of GET /rollcall/v1/refusals: a caller that one node has refused.
type Refusal struct {
	Node string `json:"node"`
	Refused
}

// Session is the answer to GET /rollcall/v1/session.
type Session struct {
	User        string   `json:"user"` // empty: no login
	Roles       []string `json:"roles"`
	Permissions []string `json:"permissions"` // those of services and configurations hold where Rules say
	Rules       []Rule   `json:"rules"`
	Enforced    bool     `json:"enforced"`          // false: the node only reports refusals, and serves every request
	NoUsers     bool     `json:"noUsers,omitempty"` // there is no user and no provider, so nobody can log in yet
	// NoLeader means that this node has no leader, so persistent writes fail. Only a caller with a permission is told.
	NoLeader bool `json:"noLeader,omitempty"`
	// Identity is set if a provider has vouched for the caller.
	Identity *ProviderIdentity `json:"identity,omitempty"`
}

// Login is the body of a request that begins a session.
type Login struct {
	User     string `json:"user"`
	Password string `json:"password"`
	Link     string `json:"link,omitempty"` // the token of a [ConsoleLink], instead of both
	// Provider, Secret and Callback finish a [PendingLogin], instead of the fields above. Callback is the URL to which the
	// provider has returned the browser, or its query. A test names the provider also for a password, or for a JWT in Password.
	Provider string `json:"provider,omitempty"`
	Secret   string `json:"secret,omitempty"`
	Callback string `json:"callback,omitempty"`
}

// PasswordChange is the body of a request with which users change their own password.
type PasswordChange struct {
	OldPassword string `json:"oldPassword"`
	Password    string `json:"password"`
}

// ConsoleLink is the answer to POST /rollcall/v1/console/link. Its token logs one browser in as the operator.
type ConsoleLink struct {
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
	Address string    `json:"address,omitempty"` // at which the console listens; empty: the main port
}

// URL returns the link to the console at a URL. The token is in the fragment, which no proxy sees.
func (l ConsoleLink) URL(console string) string { return console + "#/?login=" + l.Token }
