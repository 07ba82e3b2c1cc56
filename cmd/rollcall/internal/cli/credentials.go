package cli

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"rollcall/api"
	"rollcall/client"
	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/address"
	"rollcall/internal/textfile"
	"rollcall/server"
)

// Token returns the caller's token: the variable ROLLCALL_TOKEN, the token file of the context, the login for
// the server's cluster, or on the server's machine the operator's token. It may be empty. cl must have no token.
func (t *Tool) Token(ctx context.Context, cl *client.Admin) (string, error) {
	if token := strings.TrimSpace(t.Variables["ROLLCALL_TOKEN"]); token != "" {
		return token, nil
	}
	if t.usesTokenFile() {
		token, err := textfile.Line(t.Profile.TokenFile)
		if err != nil {
			return "", fmt.Errorf("token-file of the context %s: %w", t.ContextName, err)
		}
		return strings.TrimSpace(token), nil
	}
	at, err := address.Parse(t.Server)
	if err != nil {
		return "", err
	}
	logins, operator := t.Profiles.Logins(), ""
	if t.AsOperator {
		logins = nil
	}
	if ofThisMachine(at.Host) {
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
	itself := id.Operates(operator) && (id.Direct || !ofThisMachine(id.Node.Addr().String()))
	if itself || !strings.Contains(operator, api.ProvenToken) {
		return operator, nil
	}
	return "", nil
}

func (t *Tool) usesTokenFile() bool {
	return !t.AsOperator && t.Profile != nil && t.Profile.TokenFile != "" && slices.Contains(t.Servers, t.Server)
}

// loginFor returns the key of the login for a server: that of the context, or else the newest. With the servers
// of a context, logins of other contexts do not count.
func (t *Tool) loginFor(logins map[string]profile.Login, at address.Server, id client.Identity) (best string) {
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
