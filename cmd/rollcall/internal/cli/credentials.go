package cli

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/admin"
	"rollcall/internal/text/address"
	"rollcall/server"
)

// Token returns the caller's token, or else the file that has it: the variable ROLLCALL_TOKEN, the file of
// [Tool.TokenFile], the login for the server's cluster, or on the server's machine the operator's token.
// Both may be empty. cl must have no token.
func (t *Tool) Token(ctx context.Context, cl *admin.Client) (token, file string, err error) {
	if token := strings.TrimSpace(t.Variables["ROLLCALL_TOKEN"]); token != "" {
		return token, "", nil
	}
	if file, _ := t.TokenFile(); file != "" {
		return "", file, nil
	}
	token, err = t.savedToken(ctx, cl)
	return token, "", err
}

// TokenFile returns the file of ROLLCALL_TOKEN_FILE or else that of the context, and which it is; empty: none.
func (t *Tool) TokenFile() (path, origin string) {
	switch variable := strings.TrimSpace(t.Variables["ROLLCALL_TOKEN_FILE"]); {
	case t.AsOperator:
	case variable != "":
		path, err := input.ExpandHome(variable)
		if err != nil { // the path then fails to open
			path = variable
		}
		return path, "the file of ROLLCALL_TOKEN_FILE"
	case t.Profile != nil && t.Profile.TokenFile != "" && slices.Contains(t.Servers, t.Server):
		return t.Profile.TokenFile, "the token file of the context " + t.ContextName
	}
	return "", ""
}

// WithToken returns a client with a result of [Tool.Token].
func (t *Tool) WithToken(cl *admin.Client, token, file string) (*admin.Client, error) {
	if file == "" {
		return cl.WithToken(token), nil
	}
	cl, err := cl.WithTokenFile(file)
	if err != nil {
		_, origin := t.TokenFile()
		return nil, fmt.Errorf("%s: %w", origin, err)
	}
	return cl, nil
}

// savedToken returns the token of a login or of the operator, if the server may see it.
func (t *Tool) savedToken(ctx context.Context, cl *admin.Client) (string, error) {
	at, err := address.Parse(t.Server)
	if err != nil {
		return "", err
	}
	logins, operator := t.Profiles.Logins(), ""
	if t.AsOperator {
		logins = nil
	}
	local := ofThisMachine(at.Host)
	if local || at.Scheme == "https" { // a certificate may force the operator to use a DNS name
		operator = server.OperatorToken(t.DataDir, at.HostPort())
	}
	if len(logins) == 0 && operator == "" {
		return "", nil
	}
	id, err := cl.Identify(ctx)
	if err != nil {
		return "", err
	}
	if key := t.loginFor(logins, at, id); key != "" {
		return logins[key].Token, nil
	}
	// A node in a container has an address that is not of this machine.
	itself := id.Operates(operator) && (id.Direct || local && !ofThisMachine(id.Node.Addr().String()))
	if itself || local && !strings.Contains(operator, api.ProvenToken) {
		return operator, nil
	}
	return "", nil
}

// loginFor returns the key of the login for a server: that of the context, or else the newest. With the servers
// of a context, logins of other contexts do not count.
func (t *Tool) loginFor(logins map[string]profile.Login, at address.Server, id admin.Identity) (best string) {
	var bestIsOwn bool
	for key, l := range logins {
		context, madeAt := profile.SplitLoginKey(key)
		own := context != "" && context == t.ContextName
		if !l.Holds(madeAt, at, id) || t.Profile != nil && context != "" && !own || bestIsOwn && !own {
			continue
		}
		if best == "" || own && !bestIsOwn || cmp.Or(l.Made.Compare(logins[best].Made), l.Ends.Compare(logins[best].Ends)) > 0 {
			best, bestIsOwn = key, own
		}
	}
	return best
}

// LoginContext returns the context that a new login belongs to; empty: none.
func (t *Tool) LoginContext() string {
	if t.Profile == nil {
		return ""
	}
	return t.ContextName
}

func ofThisMachine(host string) bool {
	ip := net.ParseIP(host)
	if host == "localhost" || ip.IsLoopback() {
		return true
	}
	own, _ := net.InterfaceAddrs() // without them only the loopback counts
	return slices.ContainsFunc(own, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.Equal(ip)
	})
}
