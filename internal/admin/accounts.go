package admin

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"rollcall/api"
)

// Paths of Rollcall's own API for accounts.
const (
	pathUsers   = "/rollcall/v1/users"
	pathRoles   = "/rollcall/v1/roles"
	pathSecrets = "/rollcall/v1/secrets"
)

// Login returns a token for a name and a password, and its lifetime in seconds.
func (c *Client) Login(ctx context.Context, name, password string) (token string, ttl int64, err error) {
	var answer struct {
		Token string `json:"accessToken"`
		TTL   int64  `json:"tokenTtl"`
	}
	form := url.Values{"username": {name}, "password": {password}}
	err = c.call(ctx, http.MethodPost, "/nacos/v1/auth/users/login", form, &answer)
	if v1, ok := errors.AsType[*refusedError](err); ok && !wrongLogin(v1) && v1.status != http.StatusServiceUnavailable { // 3.x without the old paths
		v3 := c.call(ctx, http.MethodPost, "/nacos/v3/auth/user/login", form, &answer)
		if v3 == nil || v1.status == http.StatusNotFound || v1.status == http.StatusGone || v1.status == http.StatusNotImplemented {
			err = v3
		}
	}
	if refused, ok := errors.AsType[*refusedError](err); ok && wrongLogin(refused) {
		refused.text, refused.advice = strings.Replace(refused.text, unknownUser, "wrong user or password.", 1), ""
	}
	if err == nil && answer.Token == "" {
		err = c.unexpectedAnswer()
	}
	return answer.Token, answer.TTL, err
}

func wrongLogin(e *refusedError) bool { return strings.Contains(e.text, unknownUser) }

// Users returns all users.
func (c *Client) Users(ctx context.Context) (list []api.User, err error) {
	return list, c.call(ctx, http.MethodGet, pathUsers, url.Values{}, &list)
}

// AddUser creates a user. Without a password it is an application, which needs a secret. hash is a
// password hash of Nacos instead of a password. The first user must be forced if clients without a
// login use the server.
func (c *Client) AddUser(ctx context.Context, name, password, hash string, roles []string, force bool) error {
	return c.call(ctx, http.MethodPost, pathUsers, url.Values{
		"username": {name}, "password": {password}, "hash": {hash}, "roles": {strings.Join(roles, ",")}, "force": {strconv.FormatBool(force)},
	}, nil)
}

// ChangeUser changes a user: its password, or whether it is disabled, or it ends its logins.
func (c *Client) ChangeUser(ctx context.Context, name string, change url.Values) error {
	return c.call(ctx, http.MethodPut, pathUsers+"/"+url.PathEscape(name), change, nil)
}

// RemoveUser deletes a user with its secrets.
func (c *Client) RemoveUser(ctx context.Context, name string) error {
	return c.call(ctx, http.MethodDelete, pathUsers+"/"+url.PathEscape(name), nil, nil)
}

// Grant gives a role to a user; with false it takes it.
func (c *Client) Grant(ctx context.Context, name, role string, on bool) error {
	method := http.MethodPut
	if !on {
		method = http.MethodDelete
	}
	return c.call(ctx, method, pathUsers+"/"+url.PathEscape(name)+"/roles/"+url.PathEscape(role), nil, nil)
}

// Roles returns all roles with their rules.
func (c *Client) Roles(ctx context.Context) (list []api.Role, err error) {
	return list, c.call(ctx, http.MethodGet, pathRoles, nil, &list)
}

// AddRule adds a rule to a role, which it creates if needed.
func (c *Client) AddRule(ctx context.Context, role string, r api.Rule) error {
	return c.call(ctx, http.MethodPut, pathRoles+"/"+url.PathEscape(role), ruleQuery(r), nil)
}

// RemoveRule removes a rule of a role, or the whole role if the rule is empty.
func (c *Client) RemoveRule(ctx context.Context, role string, r api.Rule) error {
	return c.call(ctx, http.MethodDelete, pathRoles+"/"+url.PathEscape(role), ruleQuery(r), nil)
}

func ruleQuery(r api.Rule) url.Values {
	return url.Values{"resource": {r.Resource}, "action": {r.Action}}
}

// Secrets returns the secrets of all applications without their texts.
func (c *Client) Secrets(ctx context.Context) (list []api.Secret, err error) {
	return list, c.call(ctx, http.MethodGet, pathSecrets, nil, &list)
}

// AddSecret makes a secret with which an application logs in.
func (c *Client) AddSecret(ctx context.Context, name string) (string, error) {
	var answer struct {
		Secret string `json:"secret"`
	}
	err := c.call(ctx, http.MethodPost, pathSecrets, url.Values{"username": {name}}, &answer)
	return answer.Secret, err
}

// RemoveSecret removes the secret with an id that begins with a text.
func (c *Client) RemoveSecret(ctx context.Context, id string) error {
	return c.call(ctx, http.MethodDelete, pathSecrets+"/"+url.PathEscape(id), nil, nil)
}

// ReplaceKey replaces the key that signs tokens. With now all logins end.
func (c *Client) ReplaceKey(ctx context.Context, now bool) error {
	return c.call(ctx, http.MethodPost, "/rollcall/v1/keys", url.Values{"now": {strconv.FormatBool(now)}}, nil)
}

// Refusals returns the callers that all nodes have refused.
func (c *Client) Refusals(ctx context.Context) (api.List[api.Refusal], error) {
	return callAPI[api.List[api.Refusal]](ctx, c, http.MethodGet, "refusals", nil, nil)
}

// Session returns the user, the roles and the permissions that the server sees for this client.
func (c *Client) Session(ctx context.Context) (api.Session, error) {
	return callAPI[api.Session](ctx, c, http.MethodGet, "session", nil, nil)
}

// ConsoleLink returns a URL that logs one browser in to the web console as the operator. It needs the
// operator's token of the server.
func (c *Client) ConsoleLink(ctx context.Context) (string, error) {
	link, err := callAPI[api.ConsoleLink](ctx, c, http.MethodPost, "console/link", nil, nil)
	if err != nil {
		return "", err
	}
	console := *c.base
	console.Path = c.at.Root() + "/console/"
	if host, port, err := net.SplitHostPort(link.Address); err == nil {
		addresses, _ := net.DefaultResolver.LookupHost(ctx, c.at.Host) // a certificate may be valid only for the name
		sameHostOverTLS := c.at.Scheme == "https" && slices.Contains(addresses, host)
		if net.ParseIP(host).IsUnspecified() || sameHostOverTLS {
			host = c.at.Host
		}
		console.Host, console.Path = net.JoinHostPort(host, port), "/console/"
	}
	return link.URL(console.String()), nil
}

// Audit returns one page of the audit, the newest line first.
func (c *Client) Audit(ctx context.Context, q api.AuditQuery) (api.List[api.AuditLine], error) {
	return callAPI[api.List[api.AuditLine]](ctx, c, http.MethodGet, "audit", q, nil)
}
