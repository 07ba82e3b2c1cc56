package adminapi

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"

	"rollcall/internal/account"

	"rollcall/api"
	"rollcall/internal/endpoint"
	"rollcall/naming"
	"rollcall/server/internal/access"
	"rollcall/server/internal/frontend/web"
)

func sessionRoutes() []route {
	return []route{
		call(endpoint.GetSession, access.Open, "The user, roles and permissions of the caller", session),
		call(endpoint.BeginSession, access.Open,
			"Log in with a name and a password, a link, or the callback of a provider; the answer sets a cookie", beginSession),
		call(endpoint.EndSession, access.Open, "End the login of the cookie or token", endSession),
		call(endpoint.ChangeOwnPassword, access.LoggedIn,
			"Change the caller's own password; the answer sets a new cookie", changeOwnPassword),
	}
}

const sessionCookie = "rollcall_session"

const hintLoginLimit = "this login was not checked; rollcall auth report shows refused callers to an administrator"

// credentials is [web.Credentials] that also accepts the cookie of a session, unless a page of another
// origin has made the request. SameSite alone admits other ports and subdomains. A valid cookie wins over
// basic authentication, which may be that of a proxy.
func credentials(r *http.Request, p web.Params, basic bool) access.Credentials {
	login := web.Credentials(r, p, basic)
	cookie, err := r.Cookie(sessionCookie)
	if err != nil || login.Token != "" || web.CrossOrigin(r) {
		return login
	}
	if _, _, hasBasic := r.BasicAuth(); hasBasic || r.Header.Get("Authorization") == "" {
		login.Token, login.Fallback = cookie.Value, hasBasic
	}
	return login
}

// setCookie sets the cookie, or removes it if seconds is negative. It has no path, so a browser takes the
// folder of the URL that it has called: /rollcall/v1 behind any prefix.
func (q *request) setCookie(token string, seconds int) {
	http.SetCookie(q.w, &http.Cookie{ //nolint:gosec // a browser drops a secure cookie that arrives without TLS
		Name: sessionCookie, Value: token, MaxAge: seconds, HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: web.Encrypted(q.Request),
	})
}

// replaceCookie also ends the operator's session in the former cookie, which nobody could log out of any more.
func (q *request) replaceCookie(token access.Token) {
	q.Backend.Accounts.EndLinkSession(q.Caller())
	q.setCookie(token.Text, int(token.TTL.Seconds()))
}

func (q *request) requireSameOrigin() error {
	if !web.CrossOrigin(q.Request) {
		return nil
	}
	hint := cmp.Or(web.WrongHost(q.Request), "open the page at the address of this server")
	return &api.Error{Code: api.CodeForbidden, Text: "a page of another site may not log in or out", Hint: hint}
}

func beginSession(q *request, _ none, login api.Login) (api.Session, error) {
	if err := q.requireSameOrigin(); err != nil {
		return api.Session{}, err
	}
	if login.Provider+login.Secret+login.Callback != "" {
		return finishLogin(q, login)
	}
	if login.Link != "" {
		if login.User+login.Password != "" {
			return api.Session{}, conflictingValue("link", "send either a link, or a user and a password",
				"body.link excludes body.user and body.password")
		}
		return beginLinkSession(q, login.Link)
	}
	if login.User == "" || login.Password == "" {
		return api.Session{}, missingValue("password", "send both", "body.user or body.password is missing")
	}
	token, s, err := q.Backend.Accounts.BeginSession(q.Context(), login.User, login.Password, q.RemoteAddr)
	why, refused := access.Refused(err)
	if refused && !why.Busy && !why.Limited() && why.Reason != access.ReasonUnbound {
		return s, &api.Error{
			Code: api.CodeUnauthenticated, Reason: api.ReasonCredentials, Text: "the name or the password is wrong, or the user is disabled",
			Hint: "check both; an administrator can set a password with rollcall user password",
		}
	}
	if err == nil {
		q.replaceCookie(token)
	}
	return s, err
}

// changeOwnPassword begins a new session, because the change ends all sessions of the user. Its path must be
// in the folder of the other routes that set the cookie; see [request.setCookie].
func changeOwnPassword(q *request, _ none, c api.PasswordChange) (api.Session, error) {
	name := q.Caller().Name
	if name == "" || name == account.OperatorName {
		return api.Session{}, &api.Error{Code: api.CodeForbidden, Text: "only a user has a password", Hint: "log in with a name and a password"}
	}
	if id := q.Backend.Accounts.Session(q.Caller()).Identity; id != nil {
		return api.Session{}, &api.Error{Code: api.CodeForbidden, Text: "only a local user has a password here", Hint: "change it at " + id.Provider}
	}
	if c.OldPassword == "" {
		return api.Session{}, missingValue("oldPassword", "send the current password", "body.oldPassword is missing")
	}
	if err := account.CheckPassword(name, c.Password); err != nil {
		return api.Session{}, err
	}
	q.Audit()
	err := q.Backend.Accounts.ChangeOwnPassword(q.Attribute(q.Context()), name, c.OldPassword, c.Password, q.RemoteAddr)
	if why, refused := access.Refused(err); refused && !why.Busy { // not 401: the caller is still logged in
		if why.Limited() {
			return api.Session{}, invalid(api.ReasonLoginLimit, "oldPassword", 0, hintLoginLimit, "%s", why.Text)
		}
		return api.Session{}, invalid(api.ReasonCredentials, "oldPassword", 0,
			"check it; an administrator can set a password with rollcall user password", "the current password is wrong")
	}
	if err != nil {
		return api.Session{}, err
	}
	return beginSession(q, none{}, api.Login{User: name, Password: c.Password})
}

// endSession keeps the cookie if the cluster cannot store the end of its token, so that the user can try again.
func endSession(q *request, _, _ none) (none, error) {
	if err := q.requireSameOrigin(); err != nil {
		return none{}, err
	}
	err := q.Backend.Accounts.EndSession(q.Context(), q.Caller(), q.Backend.Operator)
	if pending, ok := errors.AsType[*access.PendingError](err); ok {
		q.setCookie("", -1)
		nodes := strings.Join(pending.Nodes, ",")
		return none{}, &api.Error{
			Code: api.CodeUnavailable, Reason: api.ReasonRemovalPending, Value: nodes,
			Text: "the logout is stored, but has not reached " + nodes + ", where the session may continue until then",
		}
	}
	if err != nil {
		cause := *translate(err)
		cause.Text, cause.Hint = "the session has not ended: "+cause.Text, "log out again when the cluster has a leader"
		return none{}, &cause
	}
	q.setCookie("", -1)
	return none{}, nil
}

// session describes the caller. It refuses an invalid login, which must not look like none.
func session(q *request, _, _ none) (api.Session, error) {
	switch login := credentials(q.Request, nil, true); {
	case login.Token+login.Username != "":
		if err := q.Require(access.LoggedIn, naming.ServiceKey{}); err != nil {
			return api.Session{}, err
		}
	case q.Header.Get("Authorization") != "":
		return api.Session{}, &api.Error{
			Code: api.CodeUnauthenticated, Reason: api.ReasonCredentials, Text: "the header Authorization has no token and no name",
			Hint: "send Authorization: Bearer TOKEN, or use curl -u",
		}
	}
	s := q.Backend.Accounts.Session(q.Caller())
	if len(s.Permissions) > 0 || !s.Enforced {
		s.NoLeader = slices.ContainsFunc(q.Backend.Operator.Nodes(), func(n api.NodeState) bool { return n.Self && n.NoLeader != "" })
	}
	return s, nil
}
