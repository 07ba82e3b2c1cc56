package admin

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/endpoint"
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
		refused.text = c.answered(refused.status, strings.Replace(refused.message, unknownUser, "wrong user or password.", 1))
		refused.advice = ""
	}
	if err == nil && answer.Token == "" {
		err = c.unexpectedAnswer()
	}
	return answer.Token, answer.TTL, err
}

func wrongLogin(e *refusedError) bool { return strings.Contains(e.message, unknownUser) }

// AddUser creates a user. Without a password it is an application, which needs a secret. hash is a
// password hash of Nacos instead of a password. The first user must be forced if clients without a
// login use the server.
func (c *Client) AddUser(ctx context.Context, name, password, hash string, roles []string, force bool) error {
	u := endpoint.NewUser{Name: name, Password: password, Hash: hash, Roles: strings.Join(roles, ","), Force: force}
	return c.DoForm(ctx, endpoint.AddUser, u)
}

// RemoveUser deletes a user with its secrets.
func (c *Client) RemoveUser(ctx context.Context, name string) error {
	return c.DoForm(ctx, endpoint.RemoveUser, endpoint.UserPath{User: name})
}

// Grant gives a role to a user; with false it takes it.
func (c *Client) Grant(ctx context.Context, name, role string, on bool) error {
	e := endpoint.GrantRole
	if !on {
		e = endpoint.RevokeRole
	}
	return c.DoForm(ctx, e, endpoint.GrantPath{User: name, Role: role})
}

// AddRule adds a rule to a role, which it creates if needed.
func (c *Client) AddRule(ctx context.Context, role string, r api.Rule) error {
	return c.DoForm(ctx, endpoint.AddRule, endpoint.NewRule{Role: role, Resource: r.Resource, Action: r.Action})
}

// RemoveRule removes a rule of a role, or the whole role if the rule is empty.
func (c *Client) RemoveRule(ctx context.Context, role string, r api.Rule) error {
	return c.DoForm(ctx, endpoint.RemoveRule, endpoint.RuleRemoval{Role: role, Resource: r.Resource, Action: r.Action})
}

// AddSecret makes a secret with which an application logs in.
func (c *Client) AddSecret(ctx context.Context, name string) (string, error) {
	answer, err := c.CallForm(ctx, endpoint.AddSecret, endpoint.SecretOwner{User: name})
	return answer.Secret, err
}

// ConsoleLink returns a URL that logs one browser in to the web console as the operator. It needs the
// operator's token of the server.
func (c *Client) ConsoleLink(ctx context.Context) (string, error) {
	link, err := c.Call(ctx, endpoint.NewConsoleLink, nil, nil)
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
