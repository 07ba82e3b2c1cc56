package admin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/internal/account"
	"rollcall/internal/endpoint"
)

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
	answer, err := c.AddSecretWith(ctx, endpoint.SecretOwner{User: name})
	return answer.Secret, err
}

// AddSecretWith is [Client.AddSecret] with a description or a lifetime.
func (c *Client) AddSecretWith(ctx context.Context, owner endpoint.SecretOwner) (endpoint.NewSecret, error) {
	answer, err := c.CallForm(ctx, endpoint.AddSecret, owner)
	if err != nil || answer.ID != "" {
		return answer, err
	}
	// A node of 0.7.0 returns no ID, and ignores both parameters.
	answer.ID = account.TokenID(answer.Secret)
	if owner.Description == "" && owner.TTL == nil {
		return answer, nil
	}
	const cause = "this node runs a release whose tokens have no description or lifetime"
	if err := c.DoForm(ctx, endpoint.RemoveSecret, endpoint.SecretPath{ID: answer.ID}); err != nil {
		return endpoint.NewSecret{}, fmt.Errorf("%s; remove the token %.12s that it has made: %w", cause, answer.ID, err)
	}
	return endpoint.NewSecret{}, errors.New("no token was made, because " + cause + ": upgrade it first")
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
