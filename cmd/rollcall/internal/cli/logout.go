package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"rollcall/cmd/rollcall/internal/profile"
	"rollcall/internal/admin"
	"rollcall/internal/text/address"
	"rollcall/internal/text/hint"
)

// Revoke revokes the tokens of logouts on all nodes, and forgets them. After an error it keeps a token for the next
// rollcall logout. Nacos cannot revoke a token, which is only a warning.
func (t *Tool) Revoke(ctx context.Context, logouts []profile.Logout) (revoked int, err error) {
	for _, l := range logouts {
		_, madeAt := profile.SplitLoginKey(l.Key)
		until := l.Ends.Local().Format(time.DateTime)
		switch cause := t.endSession(ctx, l.Login, madeAt); {
		case cause == nil:
			revoked++
		case errors.Is(cause, admin.ErrNotRollcall) && len(l.Cluster) == 0:
			Printf(t.command.ErrOrStderr(), "warning: %s cannot revoke tokens, so a copy stays valid until %s\n", madeAt, until)
		default:
			// The cause is not wrapped, because the advice for it would be about the present login.
			err = errors.Join(err, fmt.Errorf("commands no longer use the previous token, but a copy may stay valid until %s: "+
				"%s\nTo revoke it, run `rollcall logout --server %s` when the cluster is available",
				until, cause.Error(), hint.Quote(madeAt)))
			continue
		}
		err = errors.Join(err, t.Profiles.FinishLogout(l.Token))
	}
	return revoked, err
}

// RevokeInContext is [Tool.Revoke] with the servers and certificates of a saved context.
func (t *Tool) RevokeInContext(ctx context.Context, name string, logouts []profile.Logout) error {
	if len(logouts) == 0 {
		return nil
	}
	other := *t
	other.ContextName = name
	p, err := other.activeProfile()
	if err != nil {
		return err
	}
	other.CA = p.CA
	other.ClientCert = p.ClientCert
	other.ClientKey = p.ClientKey
	other.Servers, _ = SplitServers(p.Server) // activeProfile has checked them
	other.Server = other.Servers[0]
	_ = other.selectServer(ctx) // Revoke reports that none answers
	_, err = other.Revoke(ctx, logouts)
	return err
}

// endSession revokes a token at the present server, or else where it was made. As with any command, a server sees the
// token only if it proves that it belongs to the token's cluster.
func (t *Tool) endSession(ctx context.Context, l profile.Login, madeAt string) (err error) {
	for _, server := range slices.Compact([]string{t.Server, madeAt}) {
		var cl *admin.Client
		cl, err = t.clientForLogin(ctx, server, l, madeAt)
		if err == nil {
			return cl.EndSession(ctx)
		}
	}
	return err
}

// clientForLogin returns a client with the token of a login, or an error unless the server may see it.
func (t *Tool) clientForLogin(
	ctx context.Context, server string, l profile.Login, madeAt string,
) (*admin.Client, error) {
	cl, err := t.Admin(server)
	if err != nil {
		return nil, err
	}
	id, err := cl.Identify(ctx)
	if err != nil {
		return nil, err
	}
	at, _ := address.Parse(server) // Admin has checked it
	if !l.Holds(madeAt, at, id) {
		return nil, fmt.Errorf("%s belongs to another cluster now, has lost its data, or has a new CA", server)
	}
	return cl.WithToken(l.Token), nil
}
