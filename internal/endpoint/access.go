//nolint:gochecknoglobals // the declarations are immutable
package endpoint

import "rollcall/api"

// Sessions.
var (
	GetSession        = Endpoint[None, None, api.Session]{Method: "GET", Path: "session"}
	BeginSession      = Endpoint[None, api.Login, api.Session]{Method: "POST", Path: "session", Timeout: bulkTimeout}
	EndSession        = Endpoint[None, None, None]{Method: "DELETE", Path: "session"}
	ChangeOwnPassword = Endpoint[None, api.PasswordChange, api.Session]{Method: "PUT", Path: "password"}
	NewConsoleLink    = Endpoint[None, None, api.ConsoleLink]{Method: "POST", Path: "console/link"}
	ListRefusals      = Endpoint[None, None, api.List[api.Refusal]]{Method: "GET", Path: "refusals"}
)

// Users.
var (
	CreateUser   = Endpoint[api.UserQuery, api.NewUser, api.UserCreated]{Method: "POST", Path: "user"}
	ChangeRoles  = Endpoint[api.UserQuery, api.RolesChange, None]{Method: "PATCH", Path: "user/roles"}
	WaitRemovals = Endpoint[None, None, None]{Method: "POST", Path: "removals/wait"}
)

// Identity providers.
var (
	ListProviders = Endpoint[None, None, api.List[api.Provider]]{Method: "GET", Path: "providers"}
	TestLogin     = Endpoint[None, api.Login, api.LoginTest]{Method: "POST", Path: "providers/test", Timeout: bulkTimeout}
	StartLogin    = Endpoint[None, api.LoginStart, api.PendingLogin]{
		Method: "POST", Path: "session/start", Timeout: bulkTimeout,
	}
	LogoutIdentity = Endpoint[api.SessionsQuery, None, None]{Method: "DELETE", Path: "sessions"}
	Bind           = Endpoint[api.BindingQuery, None, None]{Method: "PUT", Path: "binding"}
	Unbind         = Endpoint[api.BindingQuery, None, None]{Method: "DELETE", Path: "binding"}
)
