package client

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/netip"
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
func (c *Admin) Login(ctx context.Context, name, password string) (token string, ttl int64, err error) {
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
	return answer.Token, answer.TTL, err
}

func wrongLogin(e *refusedError) bool { return strings.Contains(e.text, unknownUser) }

// Users returns all users.
func (c *Admin) Users(ctx context.Context) (list []api.User, err error) {
	return list, c.call(ctx, http.MethodGet, pathUsers, nil, &list)
}

// AddUser creates a user. Without a password it is an application, which needs a secret. hash is a
// password hash of Nacos instead of a password. The first user must be forced if clients without a
// login use the server.
func (c *Admin) AddUser(ctx context.Context, name, password, hash string, roles []string, force bool) error {
	return c.call(ctx, http.MethodPost, pathUsers, url.Values{
		"username": {name}, "password": {password}, "hash": {hash}, "roles": {strings.Join(roles, ",")}, "force": {strconv.FormatBool(force)},
	}, nil)
}

// ChangeUser changes a user: its password, or whether it is disabled, or it ends its logins.
func (c *Admin) ChangeUser(ctx context.Context, name string, change url.Values) error {
	return c.call(ctx, http.MethodPut, pathUsers+"/"+url.PathEscape(name), change, nil)
}

// RemoveUser deletes a user with its secrets.
func (c *Admin) RemoveUser(ctx context.Context, name string) error {
	return c.call(ctx, http.MethodDelete, pathUsers+"/"+url.PathEscape(name), nil, nil)
}

// Grant gives a role to a user; with false it takes it.
func (c *Admin) Grant(ctx context.Context, name, role string, on bool) error {
	method := http.MethodPut
	if !on {
		method = http.MethodDelete
	}
	return c.call(ctx, method, pathUsers+"/"+url.PathEscape(name)+"/roles/"+url.PathEscape(role), nil, nil)
}

// Roles returns all roles with their rules.
func (c *Admin) Roles(ctx context.Context) (list []api.Role, err error) {
	return list, c.call(ctx, http.MethodGet, pathRoles, nil, &list)
}

// AddRule adds a rule to a role, which it creates if needed.
func (c *Admin) AddRule(ctx context.Context, role string, r api.Rule) error {
	return c.call(ctx, http.MethodPut, pathRoles+"/"+url.PathEscape(role), ruleQuery(r), nil)
}

// RemoveRule removes a rule of a role, or the whole role if the rule is empty.
func (c *Admin) RemoveRule(ctx context.Context, role string, r api.Rule) error {
	return c.call(ctx, http.MethodDelete, pathRoles+"/"+url.PathEscape(role), ruleQuery(r), nil)
}

func ruleQuery(r api.Rule) url.Values {
	return url.Values{"resource": {r.Resource}, "action": {r.Action}}
}

// Secrets returns the secrets of all applications without their texts.
func (c *Admin) Secrets(ctx context.Context) (list []api.Secret, err error) {
	return list, c.call(ctx, http.MethodGet, pathSecrets, nil, &list)
}

// AddSecret makes a secret with which an application logs in.
func (c *Admin) AddSecret(ctx context.Context, name string) (string, error) {
	var answer struct {
		Secret string `json:"secret"`
	}
	err := c.call(ctx, http.MethodPost, pathSecrets, url.Values{"username": {name}}, &answer)
	return answer.Secret, err
}

// RemoveSecret removes the secret with an id that begins with a text.
func (c *Admin) RemoveSecret(ctx context.Context, id string) error {
	return c.call(ctx, http.MethodDelete, pathSecrets+"/"+url.PathEscape(id), nil, nil)
}

// ReplaceKey replaces the key that signs tokens. With now all logins end.
func (c *Admin) ReplaceKey(ctx context.Context, now bool) error {
	return c.call(ctx, http.MethodPost, "/rollcall/v1/keys", url.Values{"now": {strconv.FormatBool(now)}}, nil)
}

// Refused returns the callers that the server has refused.
//
// Deprecated: Use [Admin.Refusals], which covers all nodes.
// Only nodes without that route need this call; see [LacksRoute].
func (c *Admin) Refused(ctx context.Context) (list []api.Refused, err error) {
	return list, c.call(ctx, http.MethodGet, "/rollcall/v1/refused", nil, &list)
}

// Refusals returns the callers that all nodes have refused. Nodes of an earlier release are missing in
// the list, and lack the route; see [LacksRoute] and [Admin.Refused].
func (c *Admin) Refusals(ctx context.Context) (api.List[api.Refusal], error) {
	return callAPI[api.List[api.Refusal]](ctx, c, http.MethodGet, "refusals", nil, nil)
}

// Session returns the user, the roles and the permissions that the server sees for this client.
func (c *Admin) Session(ctx context.Context) (api.Session, error) {
	return callAPI[api.Session](ctx, c, http.MethodGet, "session", nil, nil)
}

// Identity is what a server has proved about itself. It is empty for Nacos and for older nodes.
type Identity struct {
	// Cluster is the public key that all nodes of the server's cluster share. A cluster has none until
	// a caller with a login has asked.
	Cluster []byte
	// Node is the address at which the node accepted the connection.
	Node netip.AddrPort
	// Direct is set if that is the address that was called. Otherwise a proxy or a mapped port is in
	// between, or a stranger that passes on the proof of a node.
	Direct bool

	proof api.Proof
	nonce string
}

// Operates reports whether a text is the operator's token of the node.
func (i Identity) Operates(token string) bool {
	return hmac.Equal(i.proof.Operator, i.proof.OperatorMAC(i.nonce, token))
}

// Identify lets the server prove which cluster it belongs to. It needs no token, so it can decide
// whether the server may see one. It fails only if the server does not answer.
func (c *Admin) Identify(ctx context.Context) (Identity, error) {
	var called netip.AddrPort
	var connections int // a redirect must not count as direct
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		if connections++; connections == 1 {
			called, _ = netip.ParseAddrPort(got.Conn.RemoteAddr().String())
		}
	}})
	i := Identity{nonce: rand.Text()}
	answer, err := exchange(ctx, c.http, c.agent, c.currentToken(), http.MethodGet, *c.url("/rollcall/v1/proof"), url.Values{"nonce": {i.nonce}})
	if err != nil || answer.status != http.StatusOK || json.Unmarshal(answer.body, &i.proof) != nil {
		return Identity{}, err
	}
	if i.proof.Signed(i.nonce) {
		i.Cluster = i.proof.Key
	}
	i.Node, _ = netip.ParseAddrPort(i.proof.Address)
	i.Direct = called.IsValid() && called.Port() == i.Node.Port() && called.Addr().WithZone("") == i.Node.Addr().WithZone("")
	return i, nil
}

// ConsoleLink returns a URL that logs one browser in to the web console as the operator. It needs the
// operator's token of the server.
func (c *Admin) ConsoleLink(ctx context.Context) (string, error) {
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
func (c *Admin) Audit(ctx context.Context, q api.AuditQuery) (api.List[api.AuditLine], error) {
	return callAPI[api.List[api.AuditLine]](ctx, c, http.MethodGet, "audit", q, nil)
}
